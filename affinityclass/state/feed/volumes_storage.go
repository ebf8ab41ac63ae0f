package feed

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/volume"
)

// This file makes Volumes a volume.Storage. What a Pod gets from these reads cannot be corrected later, and a controller
// creates a claim just before its Pod. An object that the cache lacks is therefore read from the API server.

// Claim implements volume.Storage. It reads the claim from the API server, because a user who moves a database deletes
// its claim, and a new one gets the same name. The exception is a claim that is bound to a volume which every node can
// mount. Many Pods can share such a claim, and it weakens no class.
func (v *Volumes) Claim(ctx context.Context, namespace, name string) (*corev1.PersistentVolumeClaim, error) {
	key := client.ObjectKey{Namespace: namespace, Name: name}
	cached, _ := cachedStorage[*corev1.PersistentVolumeClaim](v, state.PersistentVolumeClaim, key)
	isBound := cached != nil && cached.Spec.VolumeName != "" && cached.DeletionTimestamp == nil
	if isBound {
		bound, _ := cachedStorage[*corev1.PersistentVolume](v, state.PersistentVolume, client.ObjectKey{Name: cached.Spec.VolumeName})
		if bound != nil && !volume.IsPinned(bound) {
			return cached, nil
		}
	}

	claim, err := readStorage(ctx, v, namespace, state.PersistentVolumeClaim, key, &corev1.PersistentVolumeClaim{})
	if err != nil && isBound {
		return cached, nil // the restart of a database must not depend on this read
	}
	return claim, err
}

// Volume implements volume.Storage.
func (v *Volumes) Volume(ctx context.Context, namespace, name string) (*corev1.PersistentVolume, error) {
	key := client.ObjectKey{Name: name}
	if cached, _ := cachedStorage[*corev1.PersistentVolume](v, state.PersistentVolume, key); cached != nil {
		return cached, nil
	}
	return readStorage(ctx, v, namespace, state.PersistentVolume, key, &corev1.PersistentVolume{})
}

// FindVolumes implements volume.Storage. It uses only the cache, which has volumes if the server has previews.
func (v *Volumes) FindVolumes(_ context.Context, wanted func(*corev1.PersistentVolume) bool) []*corev1.PersistentVolume {
	return state.Find(v.state, state.PersistentVolume, wanted)
}

// Class implements volume.Storage. It always reads from the API server, because only a new claim needs its class.
func (v *Volumes) Class(ctx context.Context, namespace, name string) (*storagev1.StorageClass, error) {
	return readStorage(ctx, v, namespace, state.StorageClass, client.ObjectKey{Name: name}, &storagev1.StorageClass{})
}

// DefaultClass implements volume.Storage.
func (v *Volumes) DefaultClass(ctx context.Context, namespace string) (*storagev1.StorageClass, error) {
	var list storagev1.StorageClassList
	if err := v.read(ctx, namespace, func(ctx context.Context) error { return v.reader.List(ctx, &list) }); err != nil {
		return nil, wrapListError("storageclasses", err)
	}

	classes := make([]*storagev1.StorageClass, len(list.Items))
	for i := range list.Items {
		classes[i] = &list.Items[i]
	}
	return volume.DefaultClass(classes), nil
}
