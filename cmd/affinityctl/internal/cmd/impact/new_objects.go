package impact

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/component-helpers/storage/volume"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file handles the new objects that come with a workload, such as its claim.

// asCreated returns an object as it would be stored on creation, or nil if a State does not hold its kind.
func asCreated(d *manifest.Document) client.Object {
	entry := state.Lookup(d.Object.GroupKind)
	if entry == nil {
		return nil
	}
	object, _, err := entry.Decode(d.JSON, d.Object.Namespace)
	if err != nil {
		return nil
	}

	// The API server ignores the status of a manifest. The scheduler model takes a claim without a phase for a new one.
	switch o := object.(type) {
	case *corev1.PersistentVolumeClaim:
		o.Status = corev1.PersistentVolumeClaimStatus{}
	case *corev1.PersistentVolume:
		o.Status = corev1.PersistentVolumeStatus{Phase: corev1.VolumeAvailable}
	case *corev1.ResourceQuota:
		o.Status = corev1.ResourceQuotaStatus{}
	}
	return object
}

// isModelled reports whether the scan covers the effect of creating an object. The scan does not simulate the
// workloads that stay as they are, so the object may affect only those that name it, or those of a new namespace.
func isModelled(object client.Object, inNewNamespace bool) bool {
	switch o := object.(type) {
	case *corev1.PersistentVolumeClaim, *corev1.PersistentVolume, *nodev1.RuntimeClass, *resourcev1.ResourceClaimTemplate:
		return true
	case *storagev1.StorageClass:
		return o.Annotations["storageclass.kubernetes.io/is-default-class"] != "true" && o.Annotations["storageclass.beta.kubernetes.io/is-default-class"] != "true"
	case *schedulingv1.PriorityClass:
		return !o.GlobalDefault
	case *corev1.ResourceQuota, *corev1.LimitRange:
		return inNewNamespace
	}
	return false
}

// noteDoubtfulClaims makes the report incomplete for each new claim that may not bind, for a reason that the scheduler
// model does not check.
func noteDoubtfulClaims(ctx context.Context, in *source.Inventory, created []audit.Change) {
	taken := map[string]bool{} // by the name of the volume
	for _, change := range created {
		claim, isClaim := change.Object.(*corev1.PersistentVolumeClaim)
		if !isClaim {
			continue
		}
		title := "PersistentVolumeClaim " + claim.Namespace + "/" + claim.Name

		if claim.Spec.DataSource != nil || claim.Spec.DataSourceRef != nil {
			in.Note(title + " copies a data source, which may be missing or may limit its nodes; create the claim first")
		}

		name := claim.Spec.VolumeName
		if name == "" {
			continue
		}
		pv := findVolume(ctx, in, created, name)
		if pv == nil || taken[name] || !canBind(claim, pv) {
			in.Note(title + " may not bind to volume " + name +
				"; check that the volume exists and is free, and that it matches the claim's storageClassName, size and modes")
		}
		taken[name] = true
	}
}

// findVolume returns a new or stored volume, or nil if it is missing or unreadable.
func findVolume(ctx context.Context, in *source.Inventory, created []audit.Change, name string) *corev1.PersistentVolume {
	for _, change := range created {
		pv, isVolume := change.Object.(*corev1.PersistentVolume)
		if isVolume && pv.Name == name {
			return pv
		}
	}

	stored, _, _ := findStored(ctx, in, &lineage.Object{GroupKind: state.PersistentVolume, Name: name})
	if stored == nil {
		return nil
	}
	pv := &corev1.PersistentVolume{}
	if _, err := state.Decode(stored.JSON, pv); err != nil {
		return nil
	}
	return pv
}

// canBind reports whether the volume controller is known to bind a new claim to the volume that it names.
func canBind(claim *corev1.PersistentVolumeClaim, pv *corev1.PersistentVolume) bool {
	isReserved := volume.IsVolumeBoundToClaim(pv, claim)
	if !isReserved && !volume.PersistentVolumeClaimHasClass(claim) {
		return false // the claim would get the default StorageClass, if there is one
	}

	match, err := volume.FindMatchingVolume(claim, []*corev1.PersistentVolume{pv}, nil, nil, false, true)
	return err == nil && match != nil && volume.CheckAccessModes(claim, pv)
}
