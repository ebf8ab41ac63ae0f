package main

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
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// oneConfigMap stores it if it is as small as the API server lets it be, and says nothing refused.
type oneConfigMap struct {
	client.Client
	data    map[string]string
	refused string // a value
}

func (o *oneConfigMap) Get(_ context.Context, _ client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	object.(*corev1.ConfigMap).Data = o.data
	return nil
}

func (o *oneConfigMap) Patch(_ context.Context, object client.Object, _ client.Patch, _ ...client.PatchOption) error {
	size, after := 0, object.(*corev1.ConfigMap).Data
	for _, value := range after {
		size += len(value)
		if value == o.refused {
			return errors.New("refused")
		}
	}
	if size > corev1.MaxSecretSize {
		return errors.New("too long")
	}
	o.data = after
	return nil
}

func TestASelectorThatCannotBeToldAnewIsTakenOut(t *testing.T) {
	api := &oneConfigMap{data: map[string]string{"narrowed": "", "gone": "", "same": "zone=dc1"}, refused: "zone=dc2"}
	f := failStatic{reader: api, writer: api}
	for range 2 { // the second time there is nothing left to take out
		if err := f.keep(t.Context(), map[string]string{"narrowed": "zone=dc2", "same": "zone=dc1", "more": ""}); err == nil {
			t.Error("nobody is told")
		}
		if diff := cmp.Diff(map[string]string{"same": "zone=dc1"}, api.data); diff != "" {
			t.Errorf("kept (-want +got):\n%s", diff)
		}
	}
}

// A tenant has many classes to choose from, or many namespaces: what is kept of others follows
// their policy all the same.
func TestLongSelectorsLeaveOthersTheirRoom(t *testing.T) {
	api := &oneConfigMap{data: map[string]string{"narrowed": ""}, refused: "none"}
	f := failStatic{reader: api, writer: api}
	selectors := map[string]string{"narrowed": "zone=dc1"}
	for i := range 20 {
		selectors[fmt.Sprint("long-", i)] = strings.Repeat("x", 100<<10)
	}
	err := f.keep(t.Context(), selectors)
	if err == nil || !strings.Contains(err.Error(), "no room for 10 of 21 namespaces") {
		t.Errorf("told: %v", err)
	}
	if api.data["narrowed"] != "zone=dc1" || len(api.data) != 11 {
		t.Errorf("%d are kept, narrowed: %q", len(api.data), api.data["narrowed"])
	}
}

// slowOwners have a pace, as live reads do.
type slowOwners struct{}

func (slowOwners) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(20 * time.Millisecond):
		return &lineage.Object{GroupKind: lineage.HelmRelease, Namespace: ref.Namespace, Name: ref.Name, Release: &lineage.Release{}}, nil
	}
}

func TestReleasesThatAreSlowToReadCostTheirOwnSelectorAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, began := failStatic{reviewer: review.New(review.Files(slowOwners{}), fixed.Policies{Policy: policy.New()}, review.Options{})}, time.Now()
		releases := []*lineage.Object{{Namespace: "quiet", Name: "web", Release: &lineage.Release{}}}
		for i := range 500 {
			releases = append(releases, &lineage.Object{Namespace: "loud", Name: fmt.Sprint("r", i), Release: &lineage.Release{}})
		}
		got := f.selectors(t.Context(), map[string][]string{"loud": {"loud"}, "quiet": {"quiet"}}, releases)
		if !cmp.Equal(got, map[string]string{"quiet": ""}) || time.Since(began) > 2*staticPatience {
			t.Errorf("%v after %s", got, time.Since(began))
		}
	})
}
