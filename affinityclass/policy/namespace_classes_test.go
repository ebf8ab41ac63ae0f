package policy_test

import (
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

func TestNamespacePolicy_IntersectsAnnotationsOfAncestors(t *testing.T) {
	const root, parent, child = "tenant-root", "tenant-a", "tenant-a-b"
	allowing := func(classes string) policy.Namespace {
		return policy.Namespace{Mode: policy.Deny, Restricted: true, AllowedClasses: classes}
	}
	s := policy.New().WithTenant(policy.Tenant{Namespace: root, Name: "a", Default: "dc1"}).
		WithTenant(policy.Tenant{Namespace: parent, Name: "b", Allowed: []string{"dc1", "dc2", "gpu"}, Default: "dc2"}).
		WithNamespace(child, policy.Namespace{Mode: policy.Deny, DefaultClass: "dc3"})
	// Each step changes the previous snapshot, so a stale cached namespace policy fails it.
	expect := func(step, wantDefault string, granted bool, allowed ...string) {
		t.Helper()
		if got := s.NamespacePolicy(child); !slices.Equal(got.Allowed, allowed) || got.Default != wantDefault || got.Grants("gpu") != granted {
			t.Errorf("%s: got %+v", step, got)
		}
	}
	expect("no annotation", "dc2", false, "dc1", "dc2", "gpu")
	s = s.WithNamespace(root, allowing("dc2,gpu"))
	expect("the root restricts, but grants nothing", "dc2", false, "dc2", "gpu")
	s = s.WithoutNamespace(root).WithNamespace(parent, allowing("dc1,gpu"))
	expect("the parent restricts and grants", "dc1", true, "dc1", "gpu")
	s = s.WithNamespace(parent, allowing(""))
	expect("the parent allows nothing", "", false)
	s = s.WithNamespace(parent, policy.Namespace{Restricted: true})
	expect("the parent is not governed", "dc2", false, "dc1", "dc2", "gpu")
	s = s.WithNamespace(parent, policy.Namespace{Mode: policy.Deny})
	expect("the parent has no list", "dc2", false, "dc1", "dc2", "gpu")
	s = s.WithNamespace(parent, allowing("dc1"))
	expect("the parent restricts again", "dc1", false, "dc1")
	s = s.WithoutNamespace(parent)
	expect("the parent is gone", "dc2", false, "dc1", "dc2", "gpu")
}

func TestNamespacePolicy_RootAnnotationLeavesGrantsToTheTenant(t *testing.T) {
	s := policy.New().WithNamespace("tenant-root", policy.Namespace{Mode: policy.Deny, Restricted: true, AllowedClasses: "gpu"}).
		WithTenant(tenantEntry("tenant-root", "listing", "", "gpu")).WithTenant(tenantEntry("tenant-root", "open", ""))
	for namespace, want := range map[string]bool{"tenant-listing": true, "tenant-open": false} {
		if got := s.NamespacePolicy(namespace).Grants("gpu"); got != want {
			t.Errorf("%s: got %t, want %t", namespace, got, want)
		}
	}
}
