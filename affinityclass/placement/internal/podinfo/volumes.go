package podinfo

import (
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/dynamic-resource-allocation/resourceclaim"
)

// Volume is one that a Pod mounts and that may tie it to some nodes: a claim, or a disk
// that the Pod names itself.
type Volume struct {
	name  string
	claim string
	// Ephemeral says that the claim is made for the Pod, and is its own.
	Ephemeral bool
	// Template is what the claim is made of where there is none; nil where nobody makes it.
	Template *v1.PersistentVolumeClaim
	Disk     *v1.Volume // nil for a claim
}

// Claim names the claim of a Pod of this name; empty for a disk.
func (v *Volume) Claim(pod string) string {
	if v.Ephemeral {
		return pod + "-" + v.name
	}
	return v.claim
}

// Volumes are those of a Pod that may tie it to some nodes, in its order.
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

// VolumeAffectsPlacement says whether a volume may tie a Pod to some nodes, or be in the way of another Pod's.
func VolumeAffectsPlacement(v *v1.Volume) bool {
	return v.PersistentVolumeClaim != nil || v.Ephemeral != nil || v.GCEPersistentDisk != nil || v.AWSElasticBlockStore != nil ||
		v.ISCSI != nil || v.RBD != nil || v.AzureDisk != nil || v.Cinder != nil || v.PortworxVolume != nil
}

// DeviceClaim is a ResourceClaim that a Pod has, or will have.
type DeviceClaim struct {
	types.NamespacedName
	Template string // of which it is yet to be made; empty for most
}

// deviceClaims are those that a Pod names, and those that are made for it.
func deviceClaims(object *v1.Pod) []DeviceClaim {
	var claims []DeviceClaim
	for i := range object.Spec.ResourceClaims {
		claim := &object.Spec.ResourceClaims[i]
		next := DeviceClaim{NamespacedName: types.NamespacedName{Namespace: object.Namespace}}
		switch name, _, err := resourceclaim.Name(object, claim); {
		case err == nil && name == nil:
			continue // none is needed
		case err == nil:
			next.Name = *name
		case claim.ResourceClaimTemplateName != nil:
			next.Name, next.Template = object.Name+"-"+claim.Name, *claim.ResourceClaimTemplateName
		}
		claims = append(claims, next)
	}
	return claims
}
