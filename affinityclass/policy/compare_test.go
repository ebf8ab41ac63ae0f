package policy_test

import (
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestSnapshot_ChangedSince(t *testing.T) {
	class := func(name, pool string) *v1alpha1.AffinityClass {
		return objects.Class(name, map[string]string{"pool": pool})
	}
	asDefault := class("web", "a")
	asDefault.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
	exemption := func(user string) *v1alpha1.AffinityExemption {
		e := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Reason: "storage", Usernames: []string{user}, Namespaces: []string{"shop"}}}
		e.Name = "storage"
		return e
	}
	restricted := policy.Namespace{Mode: policy.Deny, Restricted: true, AllowedClasses: "web"}
	build := func() *policy.Snapshot {
		return policy.New(class("web", "a")).WithExemption(exemption("jane")).WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a"})
	}

	for name, tt := range map[string]struct {
		namespace string
		now       *policy.Snapshot
		want      bool
	}{
		"an equal snapshot":             {"tenant-a-b", build(), false},
		"a class that was not read":     {"shop", build().Without("web"), false},
		"another namespace":             {"shop", build().WithNamespace("other", restricted), false},
		"another Tenant":                {"tenant-a", build().WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "other"}), false},
		"an edited class":               {"shop", build().With(class("web", "b")), true},
		"a new class":                   {"shop", build().With(class("db", "a")), true},
		"a new default of the cluster":  {"shop", build().With(asDefault), true},
		"the namespace's settings":      {"shop", build().WithNamespace("shop", restricted), true},
		"the settings of an ancestor":   {"tenant-a-b", build().WithNamespace("tenant-a", restricted), true},
		"an edit of an ancestor Tenant": {"tenant-a-b", build().WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a", Default: "web"}), true},
		"a new Tenant":                  {"tenant-a-b", build().WithTenant(policy.Tenant{Namespace: "tenant-a", Name: "b"}), true},
		"a deleted Tenant":              {"tenant-a", build().WithoutTenant("tenant-root", "a"), true},
		"an edited exemption":           {"shop", build().WithExemption(exemption("joe")), true},
	} {
		if got := tt.now.ChangedSince(build(), tt.namespace); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
