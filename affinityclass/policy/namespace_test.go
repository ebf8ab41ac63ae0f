package policy_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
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

func TestScope_SelectsPlatformNamespaces(t *testing.T) {
	scope := policy.Scope{PlatformKey: "tier", PlatformValues: []string{"apps"}, PlatformMode: policy.Warn, PlatformInject: true}
	for name, tt := range map[string]struct {
		labels map[string]string
		want   policy.Namespace
	}{
		"a listed value":          {map[string]string{"tier": "apps"}, policy.Namespace{Mode: policy.Warn, Inject: true}},
		"another value":           {map[string]string{"tier": "infra"}, policy.Namespace{}},
		"only a mode label":       {map[string]string{policy.EnforceLabel: "deny"}, policy.Namespace{Mode: policy.Deny}},
		"a system namespace":      {map[string]string{policy.EnforceLabel: "deny", "cozystack.io/system": "true"}, policy.Namespace{}},
		"injection is turned off": {map[string]string{"tier": "apps", policy.InjectLabel: "false"}, policy.Namespace{Mode: policy.Warn}},
	} {
		if got, governed := scope.Read("shop", tt.labels); got != tt.want || governed != (tt.want.Mode != "") {
			t.Errorf("%s: got %+v and governed=%t, want %+v", name, got, governed, tt.want)
		}
	}
}

func TestScope_AllModeSkipsExcludedNamespaces(t *testing.T) {
	scope := policy.Scope{AllMode: policy.Warn, PlatformInject: true, Excluded: []string{"kube-system"}}
	for name, want := range map[string]policy.Namespace{
		"shop":        {Mode: policy.Warn, Inject: true, Unlabelled: true, DefaultClass: "dc1"},
		"kube-system": {DefaultClass: "dc1"},
	} {
		if got, _ := scope.ReadMetadata(name, nil, map[string]string{policy.DefaultClassAnnotation: "dc1"}); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestMode_SetRejectsUnknownModes(t *testing.T) {
	for word, want := range map[string]policy.Mode{"warn": policy.Warn, "warm": ""} {
		var got policy.Mode
		if err := got.Set(word); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v", word, got, err)
		}
	}
}

func TestExempt_UnlabelledNamespaceKeepsItsServiceAccounts(t *testing.T) {
	const account = "system:serviceaccount:cdi:importer"
	s := policy.New().WithExemption(&v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{account}}})
	for _, unlabelled := range []bool{false, true} {
		governed := s.WithNamespace("cdi", policy.Namespace{Mode: policy.Deny, Unlabelled: unlabelled})
		if _, exempt := governed.Exempt(affinityclass.Creation{Username: account}, time.Time{}); exempt != unlabelled {
			t.Errorf("unlabelled=%t: got exempt=%t", unlabelled, exempt)
		}
	}
}
