package review_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// A Reviewer without a needed data source returns Unknown and admits nothing.
func TestReviewer_MissingSourceIsUnknown(t *testing.T) {
	w, req := shop()
	asks(t, req, noBatch)
	tenant := &review.Tenant{}
	tenant.Name = "acme"
	r := review.New(w.begin, w, review.Options{})
	for name, got := range map[string]review.Verdict{
		"a Pod that requires something of its neighbours": r.Pod(t.Context(), req),
		"the deletion of a class":                         r.Class(t.Context(), &review.ClassRequest{Old: class("dc1", "dc1")}),
		"the deletion of a Tenant":                        r.Tenant(t.Context(), &review.TenantRequest{Namespace: "tenant-root", Old: tenant}),
	} {
		if got.Kind != review.Unknown || got.Code != 503 || got.Facts.Err == nil {
			t.Errorf("%s: got %s %s %d: %s", name, got.Kind, got.Reason, got.Code, got.Message)
		}
	}
	if got := review.New(w.begin, w, review.Options{State: review.NotAsked{}}).Pod(t.Context(), req); got.Kind != review.Allowed {
		t.Errorf("where the state is not the question: got %s %s: %s", got.Kind, got.Reason, got.Message)
	}
}

func TestTenant_NarrowingWithoutReleases(t *testing.T) {
	w, _ := shop()
	w.classes = w.classes.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{"dc1", "dc2"}})
	w.liveClasses = w.classes
	tenant := &review.Tenant{}
	tenant.Name, tenant.Namespace, tenant.Spec.AllowedAffinityClasses = "acme", "tenant-root", []string{"dc1"}
	got := review.New(w.begin, w, review.Options{}).Tenant(t.Context(), &review.TenantRequest{Namespace: "tenant-root", Object: tenant})
	if got.Kind != review.Allowed || len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], "HelmReleases were not read") {
		t.Errorf("got %s %s, warned %q: %s", got.Kind, got.Reason, got.Warnings, got.Message)
	}
}
