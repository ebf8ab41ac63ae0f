package podinfo

import (
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/dynamic-resource-allocation/resourceclaim"
)

// Volume is a Pod volume that affects placement: a claim or an inline disk.
type Volume struct {
	name  string // in spec.volumes
	claim string // the claimName; empty for an ephemeral volume or an inline disk
	// Ephemeral is true if the claim is created for the Pod and owned by it.
	Ephemeral bool
	// Template is used to create the claim if it does not exist. It is nil if nothing creates the
	// claim.
	Template *v1.PersistentVolumeClaim
	Disk     *v1.Volume // nil for a claim
}

// Claim returns the claim name for a Pod with the given name, or "" for an inline disk.
func (v *Volume) Claim(pod string) string {
	if v.Ephemeral {
		return pod + "-" + v.name
	}
	return v.claim
}

// Volumes returns the Pod's volumes that affect placement, in spec order.
func Volumes(object *v1.Pod) []Volume {
	var all []Volume
	for i := range object.Spec.Volumes {
		v := &object.Spec.Volumes[i]
		switch {
		case v.PersistentVolumeClaim != nil:
			all = append(all, Volume{name: v.Name, claim: v.PersistentVolumeClaim.ClaimName})
		case v.Ephemeral != nil:
			one := Volume{name: v.Name, Ephemeral: true}
			if t := v.Ephemeral.VolumeClaimTemplate; t != nil {
				one.Template = &v1.PersistentVolumeClaim{ObjectMeta: *t.ObjectMeta.DeepCopy(), Spec: *t.Spec.DeepCopy()}
			}
			all = append(all, one)
		case VolumeAffectsPlacement(v):
			all = append(all, Volume{name: v.Name, Disk: v.DeepCopy()})
		}
	}
	return all
}

// VolumeAffectsPlacement reports whether a volume can restrict a Pod to some nodes or conflict with
// another Pod's volume.
func VolumeAffectsPlacement(v *v1.Volume) bool {
	return v.PersistentVolumeClaim != nil || v.Ephemeral != nil || v.GCEPersistentDisk != nil || v.AWSElasticBlockStore != nil ||
		v.ISCSI != nil || v.RBD != nil || v.AzureDisk != nil || v.Cinder != nil || v.PortworxVolume != nil
}

// DeviceClaim refers to a ResourceClaim of a Pod.
type DeviceClaim struct {
	types.NamespacedName
	Template string // the ResourceClaimTemplate, if the claim is not created yet
}

// deviceClaims returns the Pod's ResourceClaims, including those still to be created from
// templates.
func deviceClaims(object *v1.Pod) []DeviceClaim {
	var claims []DeviceClaim
	for i := range object.Spec.ResourceClaims {
		claim := &object.Spec.ResourceClaims[i]
		next := DeviceClaim{NamespacedName: types.NamespacedName{Namespace: object.Namespace}}

		// Name fails if the claim has not been created from its template yet. It also fails if the entry names
		// neither a claim nor a template. No case below matches then, and the result has an empty name.
		name, _, err := resourceclaim.Name(object, claim)
		switch {
		case err == nil && name == nil:
			continue // the Pod's status shows that no claim is needed
		case err == nil:
			next.Name = *name
		case claim.ResourceClaimTemplateName != nil: // the claim has not been created yet
			next.Name = object.Name + "-" + claim.Name // a stand-in for the name that will be generated
			next.Template = *claim.ResourceClaimTemplateName
		}
		claims = append(claims, next)
	}
	return claims
}
