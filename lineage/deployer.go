package lineage

import (
	"cmp"
	"strings"
)

// The metadata with which Argo CD, Flux and Helm mark the objects that they deploy.
const (
	argoTrackingAnnotation = "argocd.argoproj.io/tracking-id"
	argoInstanceLabel      = "argocd.argoproj.io/instance"
	kustomizationLabel     = "kustomize.toolkit.fluxcd.io/name"
	helmReleaseAnnotation  = "meta.helm.sh/release-name"
	managedByLabel         = "app.kubernetes.io/managed-by"
	instanceLabel          = "app.kubernetes.io/instance"
)

// AnnotationHelmHook marks an object that Helm creates as a hook. Helm does not record its release on such an object.
const AnnotationHelmHook = "helm.sh/hook"

// The values of Deployer.Kind.
const (
	DeployerArgoCD = "Argo CD application"
	DeployerFlux   = "Flux Kustomization"
	DeployerHelm   = "Helm release"
)

// Deployer identifies the Helm release, Argo CD application or Flux Kustomization that would overwrite a direct
// edit of an object. Anyone who may edit the object can forge it, so it must not affect a verdict.
type Deployer struct {
	Kind string `json:"kind"` // "Helm release", "Argo CD application" or "Flux Kustomization"
	Name string `json:"name"`
}

// String returns the kind and name, or "" if d is nil.
func (d *Deployer) String() string {
	if d == nil {
		return ""
	}
	return d.Kind + " " + d.Name
}

// DeployerOf returns the deployer that an object's metadata names, or nil. Argo CD and Flux come first,
// because a rendered chart has Helm's labels without being a Helm release.
func DeployerOf(labels, annotations map[string]string) *Deployer {
	// A tracking ID has the form APPLICATION:GROUP/KIND:NAMESPACE/NAME.
	tracked, _, _ := strings.Cut(annotations[argoTrackingAnnotation], ":")
	application := cmp.Or(tracked, labels[argoInstanceLabel])
	if application != "" {
		return &Deployer{Kind: DeployerArgoCD, Name: capLength(application)}
	}

	if kustomization := labels[kustomizationLabel]; kustomization != "" {
		return &Deployer{Kind: DeployerFlux, Name: capLength(kustomization)}
	}

	// LabelFluxName names a Flux HelmRelease. Other tools set the instance label too, so it counts only if the
	// object is managed by Helm.
	release := cmp.Or(annotations[helmReleaseAnnotation], labels[LabelFluxName])
	if release == "" && labels[managedByLabel] == "Helm" {
		release = labels[instanceLabel]
	}
	if release == "" {
		return nil
	}
	return &Deployer{Kind: DeployerHelm, Name: capLength(release)}
}
