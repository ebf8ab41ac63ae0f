package adopt

import (
	"io"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
)

// The metadata that Flux and Argo CD leave on a Namespace, besides what package lineage knows.
const (
	// kustomizationNameLabel makes `adopt` warn that a Kustomization may revert its changes.
	//
	// Type: label. On: Namespace. Set by: Flux.
	//
	//reference:table other-keys
	kustomizationNameLabel = "kustomize.toolkit.fluxcd.io/name"

	// kustomizationNamespaceLabel holds the namespace of the Kustomization that `adopt` warns about.
	//
	// Type: label. On: Namespace. Set by: Flux.
	//
	//reference:table other-keys
	kustomizationNamespaceLabel = "kustomize.toolkit.fluxcd.io/namespace"
	argoFieldManager            = "argocd-controller"
)

// warnIfManaged warns about a Namespace whose labels and annotations a GitOps tool may restore.
func warnIfManaged(stderr io.Writer, namespace *corev1.Namespace) {
	if manager := findManager(namespace); manager != "" {
		const warning = "warning: %s manages Namespace %s, and may revert the labels and annotations that this command changes. " +
			"Make the same change in its source, or suspend its reconciliation first."
		output.Message(stderr, warning, output.Line(manager), namespace.Name)
	}
}

// findManager names the Flux or Argo CD object that reconciles a Namespace, or returns "".
func findManager(namespace *corev1.Namespace) string {
	labels := namespace.Labels
	deployer := lineage.DeployerOf(labels, namespace.Annotations)
	isArgo := func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == argoFieldManager }
	switch {
	case labels[kustomizationNameLabel] != "":
		return "Flux Kustomization " + path.Join(labels[kustomizationNamespaceLabel], labels[kustomizationNameLabel])
	case labels[lineage.LabelFluxName] != "":
		return "Flux HelmRelease " + path.Join(labels[lineage.LabelFluxNamespace], labels[lineage.LabelFluxName])
	case deployer != nil && deployer.Kind == lineage.DeployerArgoCD:
		return deployer.String()
	case slices.ContainsFunc(namespace.ManagedFields, isArgo):
		// If an Application only sets managedNamespaceMetadata, Argo CD adds no tracking annotation.
		return "Argo CD"
	}
	return ""
}
