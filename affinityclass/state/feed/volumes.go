package feed

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// Volumes reads the volumes that claims are bound to, and the Pods that mount claims. Reads from
// the API server count against the rate limit of the namespace's tenant.
type Volumes struct {
	state  *state.State
	watch  *Watch
	reader client.Reader // uncached
	limits *lineagecluster.Shares
}

// NewVolumes returns a Volumes. It takes claims and volumes from the State if their kinds are in
// its Options.Whole and have synced, and otherwise from reader. watch is nil if the State is
// already complete.
func NewVolumes(s *state.State, watch *Watch, reader client.Reader) *Volumes {
	return &Volumes{state: s, watch: watch, reader: reader, limits: newTenantLimits()}
}

// Bound returns the volume that a claim is bound to, or nil if the claim is unbound or missing.
func (v *Volumes) Bound(ctx context.Context, namespace, claim string) (*corev1.PersistentVolume, error) {
	claimKey := client.ObjectKey{Namespace: namespace, Name: claim}
	found, err := getStorage(ctx, v, namespace, state.PersistentVolumeClaim, claimKey, &corev1.PersistentVolumeClaim{})
	if err != nil {
		return nil, err
	}
	isBound := found != nil && found.Spec.VolumeName != ""
	if !isBound {
		return nil, nil
	}

	volumeKey := client.ObjectKey{Name: found.Spec.VolumeName}
	volume, err := getStorage(ctx, v, namespace, state.PersistentVolume, volumeKey, &corev1.PersistentVolume{})
	if err != nil || volume == nil {
		return nil, err
	}

	// Anyone can set volumeName, so the volume is shown only if it refers back to the claim.
	if ref := volume.Spec.ClaimRef; ref == nil || ref.Namespace != namespace || ref.Name != claim {
		return nil, nil
	}
	return volume, nil
}

// getStorage returns a claim or a volume, or nil if it does not exist. A live read is charged to the
// namespace, and is decoded into the given object.
func getStorage[T client.Object](ctx context.Context, v *Volumes, namespace string, kind schema.GroupKind, key client.ObjectKey, into T) (T, error) {
	if cached, isCached := cachedStorage[T](v, kind, key); isCached {
		return cached, nil
	}
	return readStorage(ctx, v, namespace, kind, key, into)
}

// cachedStorage returns an object from the State, or nil, and whether the State has all objects of its kind.
func cachedStorage[T client.Object](v *Volumes, kind schema.GroupKind, key client.ObjectKey) (cached T, isCached bool) {
	if !v.isCached(kind) {
		return cached, false
	}
	cached, _ = state.Object[T](v.state, kind, key)
	return cached, true
}

func (v *Volumes) isCached(kind schema.GroupKind) bool {
	return slices.Contains(v.state.Options().Whole, kind) && (v.watch == nil || v.watch.HasSynced(kind))
}

// readStorage is like getStorage, but always reads from the API server.
func readStorage[T client.Object](ctx context.Context, v *Volumes, namespace string, kind schema.GroupKind, key client.ObjectKey, into T) (T, error) {
	err := v.read(ctx, namespace, func(ctx context.Context) error { return v.reader.Get(ctx, key, into) })

	var none T
	switch {
	case IsAbsent(err):
		return none, nil
	case err != nil:
		return none, fmt.Errorf("read %s %s: %w", kind.Kind, key.Name, err)
	}
	return into, nil
}

// storageReadTimeout limits one read of a storage object.
const storageReadTimeout = time.Second

// read calls the API server under the rate limit of the namespace's tenant, whose error is reported like one from the
// call. To leave time for the rest of a review, it uses at most half of the time until the deadline of ctx.
func (v *Volumes) read(ctx context.Context, namespace string, call func(context.Context) error) error {
	timeout := storageReadTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/2)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	leave, err := v.limits.Enter(ctx, namespace)
	if err != nil {
		return err
	}
	defer leave()
	return call(ctx)
}

// PodsWithClaims lists the Pods of a namespace that mount a claim, including Pending ones. The Pods
// have only their claims and the metadata that leads to their owners.
func (v *Volumes) PodsWithClaims(ctx context.Context, namespace string) ([]*corev1.Pod, error) {
	leave, err := v.limits.Enter(ctx, namespace)
	if err != nil {
		return nil, err
	}
	defer leave()

	// The shape is an allowlist of the fields to decode. nil marks a scalar field to keep.
	shape := bounded.Shape{
		"metadata": state.ReleaseShape()["metadata"],
		"spec":     {"volumes": {bounded.Each: {"persistentVolumeClaim": {"claimName": nil}}}},
		"status":   {"phase": nil},
	}
	var pods []*corev1.Pod
	err = Cluster{Reader: v.reader}.Each(withListShape(ctx, shape), &corev1.PodList{}, func(object client.Object) error {
		if pod, ok := object.(*corev1.Pod); ok && usesClaim(pod) {
			pods = append(pods, pod)
		}
		return nil
	}, client.InNamespace(namespace))
	return pods, wrapListError("pods", err)
}

// usesClaim reports whether a Pod is unfinished and mounts a claim.
func usesClaim(pod *corev1.Pod) bool {
	if pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return false
	}
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil })
}
