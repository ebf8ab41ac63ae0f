package feed_test

import (
	"cmp"
	"context"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestVolumes_Bound(t *testing.T) {
	claim := func(name, volume string) client.Object {
		return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}, Spec: corev1.PersistentVolumeClaimSpec{VolumeName: volume}}
	}
	claims := []client.Object{claim("data", "pv"), claim("unbound", ""), claim("lost", "deleted"), claim("foreign", "pv")}
	volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "pv"}}
	volume.Spec.ClaimRef = &corev1.ObjectReference{Namespace: "shop", Name: "data"}
	for _, whole := range [][]schema.GroupKind{nil, {state.PersistentVolumeClaim, state.PersistentVolume}} {
		reads := 0
		reader := fake.NewClientBuilder().WithObjects(claims...).WithObjects(volume).WithInterceptorFuncs(interceptor.Funcs{
			Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
				reads++
				return c.Get(ctx, key, object)
			}}).Build()
		s := state.New(state.Options{Extent: state.TagsOnly, Whole: whole})
		if err := s.Set(state.PersistentVolumeClaim, claims...); err != nil {
			t.Fatal(err)
		}
		if err := s.Set(state.PersistentVolume, volume); err != nil {
			t.Fatal(err)
		}
		volumes := feed.NewVolumes(s, nil, reader)
		for _, name := range []string{"data", "unbound", "lost", "foreign", "missing"} {
			if got, err := volumes.Bound(t.Context(), "shop", name); err != nil || (got != nil) != (name == "data") {
				t.Errorf("cached kinds %v, claim %s: got %v, %v", whole, name, got, err)
			}
		}
		if (reads == 0) != (whole != nil) {
			t.Errorf("cached kinds %v: %d API calls", whole, reads)
		}
	}
}

func TestVolumes_StorageDoesNotTrustAStaleCache(t *testing.T) {
	claim := func(name, volume string) client.Object {
		return &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}, Spec: corev1.PersistentVolumeClaimSpec{VolumeName: volume}}
	}
	volume := func(name string, labels map[string]string) client.Object {
		return &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}
	}
	deleted := claim("deleted", "nfs")
	deleted.SetDeletionTimestamp(new(metav1.Now()))

	s := state.New(state.Options{Extent: state.TagsOnly, Whole: []schema.GroupKind{state.PersistentVolumeClaim, state.PersistentVolume}})
	objects.Must(t, s.Set(state.PersistentVolumeClaim, claim("shared", "nfs"), claim("recreated", "zonal"), claim("unbound", ""), deleted))
	objects.Must(t, s.Set(state.PersistentVolume, volume("nfs", nil), volume("zonal", map[string]string{corev1.LabelTopologyZone: "a"})))

	var readErr error
	reader := fake.NewClientBuilder().
		WithObjects(claim("shared", "live"), claim("recreated", "live"), claim("unbound", "live"), claim("deleted", "live"), claim("new", "live"), volume("live", nil)).
		WithInterceptorFuncs(interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
			return cmp.Or(readErr, c.Get(ctx, key, object))
		}}).Build()
	volumes := feed.NewVolumes(s, nil, reader)

	for name, want := range map[string]struct{ volume, afterFailure string }{
		"shared": {"nfs", "nfs"}, "recreated": {"live", "zonal"}, "unbound": {"live", "error"}, "deleted": {"live", "error"}, "new": {"live", "error"},
	} {
		volumeOf := func(failure error) string {
			readErr = failure
			found, err := volumes.Claim(t.Context(), "shop", name)
			if err != nil {
				return "error"
			}
			return found.Spec.VolumeName
		}
		if got, afterFailure := volumeOf(nil), volumeOf(context.DeadlineExceeded); got != want.volume || afterFailure != want.afterFailure {
			t.Errorf("claim %s: got %s, and %s if the read fails; want %+v", name, got, afterFailure, want)
		}
	}

	for name, failure := range map[string]error{"live": nil, "zonal": context.DeadlineExceeded} {
		readErr = failure
		if found, err := volumes.Volume(t.Context(), "shop", name); found == nil {
			t.Errorf("volume %s was not found: %v", name, err)
		}
	}
}
