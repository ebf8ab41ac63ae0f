package admit

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
)

// topOf returns the last owner below the first HelmRelease, given the outcome of a walk up the owners of start. For the
// chain Pod, ReplicaSet, Deployment, HelmRelease, that is the Deployment. If the walk could not read that owner's
// controller, topOf returns the controller's identity and no object.
func topOf(start *lineage.Object, outcome lineage.Outcome) (inventory.Object, *lineage.Object) {
	var top inventory.Object // stays zero if start has no owner below its release
	owner := start
	for _, hop := range lineage.Chain(outcome) {
		// A walk can jump to a release through a label, past owners that lead to no release. Bypassed is then the
		// topmost of those owners, so it is the result.
		next := cmp.Or(hop.Bypassed, hop.Object)
		if next == nil || next.GroupKind == lineage.HelmRelease {
			break
		}

		if next != start {
			top = inventory.Object{APIVersion: apiVersionOf(next, owner.Owners), Kind: next.Kind, Namespace: start.Namespace, Name: next.Name}
		}
		owner = next
		if hop.Bypassed != nil {
			break
		}
	}

	if _, failed := outcome.(lineage.Unknown); failed {
		ref := owners.Controller(owner.Owners)
		if ref != nil && ref.Kind != lineage.HelmRelease.Kind {
			return inventory.Object{APIVersion: ref.APIVersion, Kind: ref.Kind, Namespace: start.Namespace, Name: ref.Name}, nil
		}
	}
	return top, owner
}

// apiVersionOf returns the API version by which refs refer to an owner. It assumes v1 if they do not.
func apiVersionOf(owner *lineage.Object, refs []metav1.OwnerReference) string {
	for _, ref := range refs {
		if ref.UID == owner.UID {
			return ref.APIVersion
		}
	}
	return schema.GroupVersion{Group: owner.Group, Version: "v1"}.String()
}
