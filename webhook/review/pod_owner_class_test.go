package review_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
	"github.com/cozystack/affinityclass/webhook/review"
)

// newOwnedCase is like newInjectionCase, but the returned Site owns the Deployment, which names the class dc1.
func newOwnedCase(t *testing.T) (*injectionCase, *lineage.Object) {
	c := newInjectionCase(t)
	site := object(schema.GroupKind{Group: "example.com", Kind: "Site"}, "shop")
	c.cached["Site/shop"] = site
	c.deployment.Owners = object(c.deployment.GroupKind, "web", site).Owners
	c.deployment.Annotations = classAnnotation("dc1")
	return c, site
}

func (c *injectionCase) forbidSite() { c.failing["Site"] = lineage.ErrForbidden }

// changeLiveClass changes the class of the Deployment in the API server, and not in the cache.
func (c *injectionCase) changeLiveClass(class string) {
	changed := *c.deployment
	changed.Annotations = classAnnotation(class)
	c.live = maps.Clone(c.cached)
	c.live["Deployment/web"] = &changed
}

func TestOwnerClass_HighestReadableOwnerDecides(t *testing.T) {
	for name, tt := range map[string]struct {
		change       func(c *injectionCase, site *lineage.Object)
		class, owner string
	}{
		"under an owner without a class": {func(*injectionCase, *lineage.Object) {}, "dc1", "Deployment web"},
		"under an owner with another class": {func(_ *injectionCase, site *lineage.Object) {
			site.Annotations = classAnnotation("dc2")
		}, "dc2", "Site shop"},
		"under an owner that opts out": {func(_ *injectionCase, site *lineage.Object) {
			site.Annotations = classAnnotation("")
		}, "dc1", "Deployment web"},
		"under an unreadable owner, with another default": {func(c *injectionCase, _ *lineage.Object) {
			c.forbidSite()
			c.namespace.DefaultClass = "dc2"
		}, "dc1", "Deployment web"},
		"the Pod's Flux label skips its owners": {func(c *injectionCase, _ *lineage.Object) {
			c.inRelease("")
			c.req.Pod.Metadata.Labels, c.deployment.Labels = c.deployment.Labels, nil
		}, "dc1", "Deployment web"},
		"an owned ReplicaSet does not count": {func(c *injectionCase, _ *lineage.Object) {
			c.deployment.Annotations, c.replicaSet.Annotations = nil, classAnnotation("dc1")
		}, "", ""},
		"a top-level ReplicaSet counts": {func(c *injectionCase, _ *lineage.Object) {
			c.replicaSet.Owners, c.replicaSet.Annotations = nil, classAnnotation("dc2")
		}, "dc2", "ReplicaSet web-7c"},
		"an owned Pod does not count": {func(c *injectionCase, site *lineage.Object) { c.underDriver(site) }, "", ""},
		"a top-level Pod counts":      {func(c *injectionCase, _ *lineage.Object) { c.underDriver() }, "dc2", "Pod driver"},
		"a ReplicaSet under an unreadable owner does not count": {func(c *injectionCase, _ *lineage.Object) {
			c.failing["Deployment"], c.replicaSet.Annotations = lineage.ErrForbidden, classAnnotation("dc2")
		}, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c, site := newOwnedCase(t)
			tt.change(c, site)
			pod, v := c.admit(t)
			if zone := pod.Spec.NodeSelector["zone"]; !v.Admits() || zone != tt.class || !strings.HasSuffix(v.Facts.Sources[tt.class], tt.owner) {
				t.Errorf("got %s (%s) in zone %q from %v, want %q from %s", v.Kind, v.Message, zone, v.Facts.Sources, tt.class, tt.owner)
			}
		})
	}
}

// underDriver makes another Pod, which names the class dc2, the owner of the Pod.
func (c *injectionCase) underDriver(owners ...*lineage.Object) {
	driver := object(schema.GroupKind{Kind: "Pod"}, "driver", owners...)
	driver.Annotations = classAnnotation("dc2")
	c.cached["Pod/driver"] = driver
	c.req.Pod.Metadata.OwnerReferences = podOwnedBy(driver).Pod.Metadata.OwnerReferences
}

func TestOwnerClass_IsEnforcedUnderAnUnreadableOwner(t *testing.T) {
	c, _ := newOwnedCase(t)
	c.forbidSite()
	c.namespace.Inject = false
	c.req.Pod.Spec.NodeSelector = pinnedNodes()[1].Labels
	if _, v := c.admit(t); v.Admits() {
		t.Errorf("a Pod outside the class of its Deployment is %s", v.Kind)
	}

	c.changeLiveClass("dc2")
	if _, v := c.admit(t); !v.Admits() {
		t.Errorf("the Pod is denied for a cached class: %s", v.Message)
	}
}

func TestOwnerClass_ChangeReachesANewReplicaSetAtOnce(t *testing.T) {
	c, _ := newOwnedCase(t)
	c.forbidSite()
	c.replicaSet.Annotations = classAnnotation("dc2")
	c.changeLiveClass("dc2")
	if pod, v := c.admit(t); !v.Admits() || pod.Spec.NodeSelector["zone"] != "dc2" {
		t.Errorf("got %s with the selector %v", v.Kind, pod.Spec.NodeSelector)
	}
}

func TestOwnerClass_OwnedDeploymentOptsOutOfTheClustersDefault(t *testing.T) {
	c, _ := newOwnedCase(t)
	general := class("general", "dc3")
	general.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
	c.classes = c.classes.With(general)

	c.deployment.Annotations, c.replicaSet.Annotations = nil, classAnnotation("")
	if pod, _ := c.admit(t); pod.Spec.NodeSelector["zone"] != "dc3" {
		t.Errorf("with an outdated opt-out on the ReplicaSet, got the selector %v", pod.Spec.NodeSelector)
	}

	c.deployment.Annotations = classAnnotation("")
	if pod, v := c.admit(t); len(pod.Spec.NodeSelector) > 0 || v.Facts.OptOut != c.deployment {
		t.Errorf("got the selector %v, and the opt-out of %v", pod.Spec.NodeSelector, v.Facts.OptOut)
	}
}

func TestOwnerClass_AdviceForAnUnusableName(t *testing.T) {
	for class, want := range map[string]string{"gpuu": "class=gpu on Deployment web", "dc1,gpu": "classes do not combine; name one class"} {
		c, _ := newOwnedCase(t)
		c.deployment.Annotations = classAnnotation(class)
		if _, v := c.admit(t); v.Admits() || !strings.Contains(v.Message, want) {
			t.Errorf("%s: got %s with %q, want %q", class, v.Kind, v.Message, want)
		}
	}
}

func TestOwnerClass_WarnsOfAnOverriddenClass(t *testing.T) {
	for name, tt := range map[string]struct{ site, template, want string }{
		"the same class everywhere": {"dc1", "dc1", ""},
		"by a higher owner":         {"dc2", "", `class "dc1" on Deployment web has no effect, because Site shop names "dc2"`},
		"by the template":           {"", "gpu", `class "dc1" on Deployment web has no effect on spec.template, which names "gpu"; classes do not combine`},
	} {
		t.Run(name, func(t *testing.T) {
			c, site := newOwnedCase(t)
			site.Annotations = classAnnotation(tt.site)
			c.req.Pod = review.Pod{Metadata: review.Metadata{Annotations: classAnnotation(tt.template)}}
			c.req.Template = &review.Template{Owner: c.deployment, Path: "spec.template"}
			got := strings.Join(c.reviewer().Template(t.Context(), c.req).Warnings, "\n")
			if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
				t.Errorf("got the warnings %q, want %q", got, tt.want)
			}
		})
	}
}

func TestOwnerClass_WarnsOfALabelOnAnOwnedWorkload(t *testing.T) {
	c, _ := newOwnedCase(t)
	c.deployment.Labels, c.deployment.Annotations = classAnnotation("dc1"), nil
	c.req.Pod, c.req.Template = review.Pod{}, &review.Template{Owner: c.deployment, Path: "spec.template"}
	if got := c.reviewer().Template(t.Context(), c.req).Warnings; len(got) != 1 || !strings.Contains(got[0], "set it as an annotation") {
		t.Errorf("got the warnings %q", got)
	}
}

func TestOwnerClass_DaemonSetIgnoresTheClassOfItsOperatorsDeployment(t *testing.T) {
	c, site := newOwnedCase(t)
	evaluateUnder := func(owner *lineage.Object) review.Verdict {
		set := object(schema.GroupKind{Group: "apps", Kind: "DaemonSet"}, "agent", owner)
		set.UID = "" // it is being created
		c.req.Pod, c.req.Template = review.Pod{}, &review.Template{Owner: set, Path: "spec.template"}
		return c.reviewer().Template(t.Context(), c.req)
	}
	if v := evaluateUnder(c.deployment); v.Facts.Injection != nil || v.HasViolation() || len(v.Facts.Classes) > 0 {
		t.Errorf("under a Deployment, got the injection %+v and %q", v.Facts.Injection, v.Message)
	}

	site.Annotations = classAnnotation("dc2")
	if v := evaluateUnder(site); v.Facts.Injection == nil || !slices.Equal(v.Facts.Injection.Classes, []string{"dc2"}) {
		t.Errorf("under an operator's resource, got the injection %+v and %q", v.Facts.Injection, v.Message)
	}
}

func TestOwnerClass_WhichWorkloadsInherit(t *testing.T) {
	const daemonSet, site = "DaemonSet.apps", "Site.example.com"
	for name, tt := range map[string]struct {
		workload, owner string // the owner names the class dc1
		host            bool
		recordedSource  string // of dc1, in the Pod's injection record
		want            string
	}{
		"a DaemonSet from a Job":                {daemonSet, "Job.batch", false, "", ""},
		"a DaemonSet from a ConfigMap":          {daemonSet, "ConfigMap", false, "", ""},
		"a custom kind named DaemonSet":         {"DaemonSet.example.com", "Deployment.apps", false, "", "dc1"},
		"a Deployment with hostNetwork":         {"Deployment.apps", site, true, "", "dc1"},
		"a node agent":                          {daemonSet, site, true, "", ""},
		"a node agent that inherited it before": {daemonSet, site, true, "annotation", "dc1"},
		"a node agent that had it as a default": {daemonSet, site, true, "default", ""},
	} {
		owner := object(schema.ParseGroupKind(tt.owner), "top")
		owner.Annotations = classAnnotation("dc1")
		chain := namedclass.ChainOf(object(schema.ParseGroupKind(tt.workload), "agent", owner), owner)
		chain.Host = tt.host
		record := map[string]string{affinityclass.InjectedAnnotation: `{"sources":{"dc1":"` + tt.recordedSource + `"}}`}
		if got := namedclass.Find(record, chain).Class; got != tt.want {
			t.Errorf("%s: got the class %q, want %q", name, got, tt.want)
		}
	}
}
