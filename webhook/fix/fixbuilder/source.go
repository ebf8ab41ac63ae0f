package fixbuilder

import (
	"github.com/cozystack/affinityclass/lineage"
)

const throughChart = ", through its Helm chart"

// SourceOf returns the clause that says where to change an object, if a tool would revert a direct edit.
// Otherwise it returns "". release is the HelmRelease of the object. Either may be nil.
func SourceOf(object, release *lineage.Object) string {
	clause := DirectSourceOf(object)

	// If the HelmRelease that renders the chart comes from Git, say that too.
	if ofRelease := DirectSourceOf(release); clause == throughChart && ofRelease != throughChart {
		clause += ofRelease
	}
	return clause
}

// DirectSourceOf is like SourceOf, but names only the tool that writes the object itself.
func DirectSourceOf(object *lineage.Object) string {
	if object == nil {
		return ""
	}

	deployer := lineage.DeployerOf(object.Labels, object.Annotations)
	isStoredHook := object.Annotations[lineage.AnnotationHelmHook] != "" && object.UID != ""
	switch {
	case deployer == nil && isStoredHook: // Helm creates it from the chart for each run
		return throughChart
	case deployer == nil:
		return ""
	case deployer.Kind == lineage.DeployerArgoCD:
		return ", in Git (Argo CD manages it)"
	case deployer.Kind == lineage.DeployerFlux:
		return ", in Git (Flux manages it)"
	}
	return throughChart
}
