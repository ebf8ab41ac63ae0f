package failstatic

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// fakeConfigMapClient holds one ConfigMap. It rejects a patch that exceeds the API server's size
// limit or contains rejectedValue.
type fakeConfigMapClient struct {
	client.Client
	data          map[string]string
	rejectedValue string
}

func (o *fakeConfigMapClient) Get(_ context.Context, _ client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	object.(*corev1.ConfigMap).Data = o.data
	return nil
}

func (o *fakeConfigMapClient) Patch(_ context.Context, object client.Object, _ client.Patch, _ ...client.PatchOption) error {
	size, after := 0, object.(*corev1.ConfigMap).Data
	for _, value := range after {
		size += len(value)
		if value == o.rejectedValue {
			return errors.New("refused")
		}
	}
	if size > corev1.MaxSecretSize {
		return errors.New("too long")
	}
	o.data = after
	return nil
}

func TestWriter_RemovesOutdatedSelectorsWhenTheUpdateFails(t *testing.T) {
	api := &fakeConfigMapClient{data: map[string]string{"narrowed": "", "gone": "", "same": "zone=dc1"}, rejectedValue: "zone=dc2"}
	w := Writer{Reader: api, Client: api}
	for range 2 { // the second time, nothing is left to remove
		if err := w.updateConfigMap(t.Context(), map[string]string{"narrowed": "zone=dc2", "same": "zone=dc1", "more": ""}); err == nil {
			t.Error("got no error for a rejected update")
		}
		if diff := cmp.Diff(map[string]string{"same": "zone=dc1"}, api.data); diff != "" {
			t.Errorf("ConfigMap data (-want +got):\n%s", diff)
		}
	}
}

// A tenant with many classes or namespaces must not keep other tenants' selectors from being
// updated.
func TestWriter_OmitsTheLongestSelectorsFirst(t *testing.T) {
	api := &fakeConfigMapClient{data: map[string]string{"narrowed": ""}, rejectedValue: "none"}
	w := Writer{Reader: api, Client: api}
	selectors := map[string]string{"narrowed": "zone=dc1"}
	for i := range 20 {
		selectors[fmt.Sprint("long-", i)] = strings.Repeat("x", 100<<10)
	}
	err := w.updateConfigMap(t.Context(), selectors)
	if err == nil || !strings.Contains(err.Error(), "10 of 21 namespaces") {
		t.Errorf("got error %v", err)
	}
	if api.data["narrowed"] != "zone=dc1" || len(api.data) != 11 {
		t.Errorf("%d selectors stored, narrowed: %q", len(api.data), api.data["narrowed"])
	}
}

// slowGetter takes time for each read, as the rate-limited live reader does.
type slowGetter struct{}

func (slowGetter) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(20 * time.Millisecond):
		return &lineage.Object{GroupKind: lineage.HelmRelease, Namespace: ref.Namespace, Name: ref.Name, Release: &lineage.Release{}}, nil
	}
}

func TestWriter_SlowTenantDoesNotDelayOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, start := Writer{Reviewer: review.New(review.Files(slowGetter{}), fixed.Policies{Policy: policy.New()}, review.Options{})}, time.Now()
		releases := []*lineage.Object{{Namespace: "quiet", Name: "web", Release: &lineage.Release{}}}
		for i := range 500 {
			releases = append(releases, &lineage.Object{Namespace: "loud", Name: fmt.Sprint("r", i), Release: &lineage.Release{}})
		}
		got := w.computeSelectors(t.Context(), map[string][]string{"loud": {"loud"}, "quiet": {"quiet"}}, releases)
		if !cmp.Equal(got, map[string]string{"quiet": ""}) || time.Since(start) > 2*tenantTimeout {
			t.Errorf("%v after %s", got, time.Since(start))
		}
	})
}
