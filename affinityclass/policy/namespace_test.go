package policy_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

func TestScope_UnknownModeIsDeny(t *testing.T) {
	scope := policy.Scope{PlatformKey: "tenant", PlatformMode: policy.Audit}
	s := policy.New()
	for name, tt := range map[string]struct {
		labels map[string]string
		want   policy.Namespace
	}{
		"typo":             {map[string]string{policy.EnforceLabel: "Deny"}, policy.Namespace{Mode: policy.Deny, Unknown: true}},
		"off":              {map[string]string{policy.EnforceLabel: "off"}, policy.Namespace{Mode: policy.Deny, Unknown: true}},
		"empty":            {map[string]string{policy.EnforceLabel: ""}, policy.Namespace{Mode: policy.Deny, Unknown: true}},
		"typo-in-platform": {map[string]string{policy.EnforceLabel: "warm", "tenant": "a"}, policy.Namespace{Mode: policy.Deny, Unknown: true}},
		"platforms":        {map[string]string{"tenant": "a"}, policy.Namespace{Mode: policy.Audit}},
		"warned":           {map[string]string{policy.EnforceLabel: "warn", "tenant": "a"}, policy.Namespace{Mode: policy.Warn}},
	} {
		got, governed := scope.Read(name, tt.labels)
		if got != tt.want || !governed {
			t.Errorf("%s: %+v, governed %v", name, got, governed)
		}
		s = s.WithNamespace(name, got)
	}
	if diff := cmp.Diff([]string{"empty", "off", "typo", "typo-in-platform"}, s.UnknownModes()); diff != "" {
		t.Errorf("namespaces with an unknown mode (-want +got):\n%s", diff)
	}
	if _, governed := scope.Read("plain", nil); governed {
		t.Error("a namespace without a label is governed")
	}
}
