package feed_test

import (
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
