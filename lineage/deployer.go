package lineage

import (
	"cmp"
	"strings"
)

// The metadata with which Argo CD and Helm mark the objects that they deploy.
const (
	argoTrackingAnnotation = "argocd.argoproj.io/tracking-id"
	argoInstanceLabel      = "argocd.argoproj.io/instance"
	helmReleaseAnnotation  = "meta.helm.sh/release-name"
	managedByLabel         = "app.kubernetes.io/managed-by"
	instanceLabel          = "app.kubernetes.io/instance"
)

// The values of Deployer.Kind.
const (
	DeployerArgoCD = "Argo CD application"
	DeployerHelm   = "Helm release"
)

// Deployer identifies the Helm release or Argo CD application that would overwrite a direct edit of
// an object. Anyone who may edit the object can forge it, so it must not affect a verdict.
type Deployer struct {
	Kind string `json:"kind"` // "Helm release" or "Argo CD application"
	Name string `json:"name"`
}

// String returns the kind and name, or "" if d is nil.
func (d *Deployer) String() string {
	if d == nil {
		return ""
	}
	return d.Kind + " " + d.Name
}

// DeployerOf returns the deployer that an object's metadata names, or nil. Argo CD comes first, because
// the charts that it renders have Helm's labels without being Helm releases.
func DeployerOf(labels, annotations map[string]string) *Deployer {
	tracked, _, _ := strings.Cut(annotations[argoTrackingAnnotation], ":")
	application := cmp.Or(tracked, labels[argoInstanceLabel])
	if application != "" {
		return &Deployer{Kind: DeployerArgoCD, Name: capLength(application)}
	}
	release := cmp.Or(annotations[helmReleaseAnnotation], labels[LabelFluxName])
	if release == "" && labels[managedByLabel] == "Helm" {
		release = labels[instanceLabel]
	}
	if release == "" {
		return nil
	}
	return &Deployer{Kind: DeployerHelm, Name: capLength(release)}
}
