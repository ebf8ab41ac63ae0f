package review_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

func newTenant(name, defaultClass string, allowed ...string) *review.Tenant {
	tenant := &review.Tenant{}
	tenant.Name, tenant.Spec.DefaultAffinityClass, tenant.Spec.AllowedAffinityClasses = name, defaultClass, allowed
	return tenant
}

// tenantNames lists the same Tenants in every namespace.
type tenantNames []string

func (n tenantNames) Subtenants(context.Context, string, int) ([]string, int, error) {
	return slices.Clone(n), len(n), nil
}

func TestTenant_Verdicts(t *testing.T) {
	terminating := newTenant("lab", "dc9")
	terminating.DeletionTimestamp = &pastTime
	for name, tt := range map[string]struct {
		old, object *review.Tenant
		listed      tenantNames
		want        review.Reason
	}{
		"a name with a dash":            {object: newTenant("a-b", ""), want: review.TenantMalformed},
		"a default from its list":       {object: newTenant("lab", "dc1", "dc1"), want: review.TenantSound},
		"the same classes":              {old: newTenant("lab", "dc9"), object: newTenant("lab", "dc9"), want: review.Unchanged},
		"a terminating Tenant":          {old: newTenant("lab", ""), object: terminating, want: review.Unchanged},
		"a new default is missing":      {old: newTenant("lab", "dc1"), object: newTenant("lab", "dc9"), want: review.ClassNotFound},
		"a new entry is missing":        {old: newTenant("lab", "", "dc1"), object: newTenant("lab", "", "dc9"), want: review.ClassNotFound},
		"an empty list is added":        {old: newTenant("lab", "dc1"), object: newTenant("lab", "dc1", []string{}...), want: review.ClassNotAllowed},
		"a stored entry is missing":     {old: newTenant("lab", "", "dc9"), object: newTenant("lab", "", "dc1", "dc9"), want: review.TenantSound},
		"the stored default is missing": {old: newTenant("lab", "dc9"), object: newTenant("lab", "dc9", "dc9"), want: review.TenantSound},
		"deleting a parent":             {old: newTenant("acme", ""), listed: tenantNames{"lab"}, want: review.TenantInUse},
		"deleting the root alone":       {old: newTenant("root", ""), listed: tenantNames{"root"}, want: review.TenantSound},
		"deleting a malformed Tenant":   {old: newTenant("a-b", ""), listed: tenantNames{"lab"}, want: review.TenantSound},
	} {
		w := tenantWorld()
		r := review.New(w.begin, w, review.Options{Subtenants: tt.listed})
		if v := r.Tenant(t.Context(), &review.TenantRequest{Namespace: "tenant-root", Old: tt.old, Object: tt.object}); v.Reason != tt.want {
			t.Errorf("%s: got %s, want %s: %s", name, v.Reason, tt.want, v.Message)
		}
	}
}

type releasesByNamespace map[string][]*lineage.Object

func (r releasesByNamespace) Releases(namespaces []string) []*lineage.Object { return r[namespaces[0]] }

func TestTenant_NarrowingNamesWhatLosesAClass(t *testing.T) {
	releases := []*lineage.Object{release("a", "dc1"), release("b", "dc2"), release("c", "dc3"), release("d", "")}
	for _, r := range releases {
		r.Namespace = atHome
	}
	for name, tt := range map[string]struct {
		before, after []string
		want          []string // the end of each warning
	}{
		"a shorter list": {[]string{"dc1", "dc2"}, []string{"dc1"}, []string{"lose them: tenant-acme/two", "denied: tenant-acme/b"}},
		"a first list":   {nil, []string{"dc1", "dc2"}, []string{"lose them: tenant-acme/three", "denied: tenant-acme/c"}},
		"no list":        {[]string{"dc1"}, nil, nil},
	} {
		w := tenantWorld()
		w.classes = w.classes.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: tt.before}).
			WithTenant(policy.Tenant{Namespace: atHome, Name: "two", Default: "dc2"}).
			WithTenant(policy.Tenant{Namespace: atHome, Name: "three", Allowed: []string{"dc1", "dc3"}})
		req := &review.TenantRequest{Namespace: "tenant-root", Old: newTenant("acme", "", tt.before...), Object: newTenant("acme", "", tt.after...)}

		v := review.New(w.begin, w, review.Options{Releases: releasesByNamespace{atHome: releases}}).Tenant(t.Context(), req)
		if !v.Admits() || !slices.EqualFunc(v.Warnings, tt.want, strings.HasSuffix) {
			t.Errorf("%s: got %s with %q, want %q", name, v.Kind, v.Warnings, tt.want)
		}
	}
}

func TestTenant_RestoredBeforeItsParentOrClass(t *testing.T) {
	for name, tt := range map[string]struct {
		namespace, class string
		isUpdate         bool
		want             review.Kind
	}{
		"its parent is missing":        {namespace: "tenant-gone", class: "dc1", want: review.Warned},
		"its class is missing":         {namespace: "tenant-root", class: "dc9", want: review.Warned},
		"its parent forbids the class": {namespace: "tenant-narrow", class: "dc2", want: review.Denied},
		"an update":                    {namespace: "tenant-root", class: "dc9", isUpdate: true, want: review.Denied},
	} {
		w := tenantWorld()
		w.classes = w.classes.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "narrow", Allowed: []string{"dc1"}})
		w.liveClasses = w.classes

		req := &review.TenantRequest{Namespace: tt.namespace, Object: newTenant("lab", "", tt.class)}
		req.Object.Labels = map[string]string{"velero.io/restore-name": "nightly"}
		if tt.isUpdate {
			req.Old = newTenant("lab", "")
		}
		if v := review.New(w.begin, w, review.Options{}).Tenant(t.Context(), req); v.Kind != tt.want {
			t.Errorf("%s: got %s, want %s: %s", name, v.Kind, tt.want, v.Message)
		}
	}
}
