package review_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// A selector must satisfy every application that may have Pods in the namespace.
func TestStatic_Selectors(t *testing.T) {
	west, east := class("dc1", "dc1"), class("dc2", "dc2")
	either := &v1alpha1.AffinityClass{Spec: v1alpha1.AffinityClassSpec{NodeSelectorTerms: []v1alpha1.NodeSelectorTerm{
		{MatchExpressions: []v1alpha1.NodeSelectorRequirement{{Key: "zone", Operator: "In", Values: []string{"dc1", "dc2"}}}},
	}}}
	either.Name = "either"
	foreign := func(name, class string) *lineage.Object {
		o := release(name, class)
		o.Namespace, o.Release.TargetNamespace = "flux", "shop"
		return o
	}
	acme := policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{"dc1", "dc2"}}
	for _, tt := range []struct {
		reason    string
		namespace string
		releases  []*lineage.Object
		want, why string
	}{
		{"nothing asks for anything", "shop", nil, "", ""},
		{"all are of one class", "shop", []*lineage.Object{release("web", "dc1"), release("db", "dc1"), release("free", "")}, "disk=ssd,zone=dc1", ""},
		{"no node is of both classes", "shop", []*lineage.Object{release("web", "dc1"), release("db", "dc2")}, "", `class "dc`},
		{"a release of another namespace deploys here", "shop", []*lineage.Object{release("web", "dc1"), foreign("far", "dc2")}, "", `class "dc`},
		{"a class gone hides what it asked for", "shop", []*lineage.Object{release("web", "gone")}, "", `"gone" not found`},
		{"terms are no pairs", "shop", []*lineage.Object{release("web", "either")}, "", `class "either"`},
		{"a tenant may choose, and no release has", "tenant-acme", nil, "disk=ssd,zone=dc1|disk=ssd,zone=dc2", ""},
	} {
		t.Run(tt.reason, func(t *testing.T) {
			w := &world{cached: map[string]*lineage.Object{}, classes: policy.New(west, east, either).WithTenant(acme)}
			for _, each := range tt.releases {
				w.cached["HelmRelease/"+each.Name] = each
			}
			got := review.New(w.begin, w, review.Options{}).Static(t.Context(), []string{tt.namespace}, tt.releases)
			selectors, found := got.Selectors[tt.namespace]
			if selectors != tt.want || found != (tt.why == "") || !strings.Contains(got.Without[tt.namespace], tt.why) {
				t.Errorf("got %+v, want %q or why: %s", got, tt.want, tt.why)
			}
			if w.liveReads > 0 {
				t.Errorf("%d live reads", w.liveReads)
			}
		})
	}
}

// A release can name any target namespace and any class. That must not remove an unrelated tenant's
// selector.
func TestStatic_IgnoresOtherTenant(t *testing.T) {
	tenants := policy.New(class("dc1", "dc1"), class("dc2", "dc2"), class("dc3", "dc3")).
		WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{"dc1", "dc2"}}).
		WithTenant(policy.Tenant{Namespace: "tenant-acme", Name: "lab"}).
		WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "other", Allowed: []string{"dc2", "dc3"}})
	const own = "disk=ssd,zone=dc1"
	for _, tt := range []struct{ from, into, class, want string }{
		{"tenant-other", "tenant-acme", "dc3", own},
		{"tenant-other", "tenant-acme", "dc2", own},
		{"tenant-other", "shop", "dc3", own},
		{"tenant-acme-lab", "tenant-acme", "dc2", own},
		{"tenant-acme", "tenant-acme-lab", "dc2", ""},
		{"tenant-root", "tenant-acme", "dc2", ""},
		{"flux", "tenant-acme", "dc2", ""},
	} {
		t.Run(tt.from+" into "+tt.into+" with "+tt.class, func(t *testing.T) {
			web, far := release("web", "dc1"), release("far", tt.class)
			web.Namespace, far.Namespace, far.Release.TargetNamespace = tt.into, tt.from, tt.into
			w := &world{cached: map[string]*lineage.Object{"HelmRelease/web": web, "HelmRelease/far": far}, classes: tenants}
			got := review.New(w.begin, w, review.Options{}).Static(t.Context(), []string{tt.into}, []*lineage.Object{web, far})
			if got.Selectors[tt.into] != tt.want {
				t.Errorf("got %+v, want %q", got, tt.want)
			}
		})
	}
}

// A tenant can arrange that its applications have no selector in common.
func TestStatic_FallsBackToAllowedNodes(t *testing.T) {
	for want, allowed := range map[string][]string{"disk=ssd,zone=dc1": {"dc1"}, review.NoSelector: {}, "": nil} {
		web := release("web", "gone")
		web.Namespace = "tenant-acme"
		w := &world{cached: map[string]*lineage.Object{"HelmRelease/web": web},
			classes: policy.New(class("dc1", "dc1")).WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: allowed})}
		got := review.New(w.begin, w, review.Options{}).Static(t.Context(), []string{web.Namespace}, []*lineage.Object{web})
		if len(got.Selectors) > 0 || got.Fallbacks[web.Namespace] != want {
			t.Errorf("%v: %+v, want the fallback %q", allowed, got, want)
		}
	}
}

func TestStatic_PodDeliveryNeedsTheServer(t *testing.T) {
	for name, tt := range map[string]struct {
		addRelease  func(*injectionCase, string) *lineage.Object
		hasSelector bool
	}{
		"a release of the namespace": {(*injectionCase).inRelease, false},
		"another tenant's release":   {(*injectionCase).targetedByAnotherTenant, true},
	} {
		c := newInjectionCase(t)
		c.namespace.Inject = false
		injected := tt.addRelease(c, "dc1")
		injected.Annotations = map[string]string{delivery.FormAnnotation: "pod"}

		got := c.reviewer().Static(t.Context(), []string{"shop"}, []*lineage.Object{injected})
		if _, found := got.Selectors["shop"]; found != tt.hasSelector {
			t.Errorf("%s: got %+v, want a selector: %t", name, got, tt.hasSelector)
		}
	}
}

func TestStaticParameter_Fields(t *testing.T) {
	for want, namespace := range map[string]policy.Namespace{
		"zone=dc1;gpu": {},
		"zone=dc1":     {Restricted: true, AllowedClasses: "dc1,gpu"},
	} {
		namespace.Mode = policy.Deny
		if got := review.StaticParameter(newExclusiveCase(t).classes.WithNamespace("shop", namespace), "shop", "zone=dc1"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
