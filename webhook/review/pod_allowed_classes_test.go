package review_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

var pastTime = metav1.NewTime(time.Unix(0, 0))

// tenantPod returns a tenant's Pod in a zone. If a class is given, its release has that class.
func tenantPod(w *world, zone, class string) *review.Request {
	req := &review.Request{Namespace: atHome}
	req.Pod.Metadata.Name = "web-1"
	if zone != "" {
		req.Pod.Spec.NodeSelector = map[string]string{"zone": zone}
	}
	if class != "" {
		withParent(class)(w)
		req.Pod.Metadata.Labels = map[string]string{lineage.LabelFluxName: "app"}
	}
	return req
}

func TestAllowedClasses_Verdicts(t *testing.T) {
	warning := simple("dc3")
	warning.Spec.EnforcementAction = v1alpha1.Warn
	for _, tt := range []struct {
		name, zone, class string
		change            func(*world, *review.Request)
		kind              review.Kind
		reason            review.Reason
		fix               fix.Kind
	}{
		{"a Pod of nobody is held", "", "", nil, review.Denied, review.FenceBroken, fix.ChooseClass},
		{"and passes inside", "dc2", "", nil, review.Allowed, review.FenceKept, ""},
		{"unless it names a node that was not read", "dc1", "dc1", func(_ *world, r *review.Request) { bound(r) }, review.Unknown, review.ClassUnreadable, fix.Correct},
		{"which one that exists may have of the scheduler", "dc2", "", func(_ *world, r *review.Request) { bound(r); r.Stored = true }, review.Allowed, review.FenceKept, ""},
		{"a class that keeps the allowed nodes is enough", "dc1", "dc1", nil, review.Allowed, review.ContractKept, ""},
		{"a chart that ignores its class", "", "dc1", nil, review.Denied, review.FenceBroken, fix.DeliverToPods},
		{"outside both the fence and its class", "dc3", "dc1", nil, review.Denied, review.FenceBroken, fix.RemoveConstraint},
		{"a class that is not allowed opens nothing", "dc3", "dc3", nil, review.Denied, review.FenceBroken, fix.ChooseClass},
		{"one that only warns opens nothing", "dc3", "dc3", func(w *world, _ *review.Request) { w.classes = w.classes.With(warning) },
			review.Denied, review.FenceBroken, fix.ChooseClass},
		{"inside the allowed nodes the class still holds", "dc2", "dc1", nil, review.Denied, review.ContractBroken, fix.RemoveConstraint},
		{"the namespace's mode is the fence's", "", "", func(_ *world, r *review.Request) { r.Mode = policy.Warn }, review.Warned, review.FenceBroken, fix.ChooseClass},
		{"audit lets pass", "", "", func(_ *world, r *review.Request) { r.Mode = policy.Audit }, review.Allowed, review.FenceBroken, fix.ChooseClass},
		{"a lost Tenant closes it", "dc1", "", func(w *world, _ *review.Request) { w.classes = w.classes.WithoutTenant("tenant-root", "acme") },
			review.Denied, review.FenceBroken, fix.Correct},
		{"an empty list closes it", "dc1", "", func(w *world, _ *review.Request) {
			w.classes = w.classes.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{}})
		}, review.Denied, review.FenceBroken, fix.Correct},
		{"without a list there is none", "", "", func(w *world, _ *review.Request) {
			w.classes = w.classes.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme"})
		}, review.NotGoverned, review.NoRelease, ""},
		{"a Pod with gates is warned about now and evaluated later", "", "", func(_ *world, r *review.Request) {
			r.Pod.Spec.SchedulingGates = append(r.Pod.Spec.SchedulingGates, corev1.PodSchedulingGate{Name: "g"})
		}, review.Allowed, review.Gated, fix.ChooseClass},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := tenantWorld()
			req := tenantPod(w, tt.zone, tt.class)
			if tt.change != nil {
				tt.change(w, req)
			}
			w.liveClasses = w.classes
			v := evaluatePod(w, req)
			if v.Kind != tt.kind || v.Reason != tt.reason || firstFix(v).Kind != tt.fix {
				t.Errorf("got %s %s: %s", v.Kind, v.Reason, v.Message)
			}
		})
	}
}

func TestPod_PreviousClassDuringChange(t *testing.T) {
	for _, tt := range []struct {
		name, zone, previous string
		settled              bool
		want                 review.Reason
	}{
		{"the current one", "dc2", "dc1", false, review.ContractKept},
		{"the former one", "dc1", "dc1", false, review.ClassChanging},
		{"not when the change is done", "dc1", "dc1", true, review.ContractBroken},
		{"nor any other", "dc9", "dc1", false, review.FenceBroken},
		{"nor one outside the allowed nodes", "dc3", "dc3", false, review.FenceBroken},
		{"from no class to one, the allowed classes still apply", "dc1", "-", false, review.ClassChanging},
		{"and only it", "", "-", false, review.FenceBroken},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := tenantWorld()
			req := tenantPod(w, tt.zone, "dc2")
			release := w.cached["HelmRelease/app"]
			release.Annotations = map[string]string{policy.PreviousAnnotation: tt.previous}
			release.Release = &lineage.Release{Generation: 2, ObservedGeneration: 2, Ready: tt.settled}
			if v := evaluatePod(w, req); v.Reason != tt.want {
				t.Errorf("got %s %s: %s", v.Kind, v.Reason, v.Message)
			}
		})
	}
}

// The parent has finished its class change, but its child release has not.
func TestPod_PreviousClassOfChildRelease(t *testing.T) {
	for _, tt := range []struct {
		name, zone              string
		class, source, previous string
		settled                 bool
		want                    review.Reason
	}{
		{"before the child is updated", "dc1", "dc1", "parent", "", true, review.ClassChanging},
		{"while its own upgrade is not done", "dc1", "dc2", "parent", "dc1", false, review.ClassChanging},
		{"the new class passes meanwhile", "dc2", "dc2", "parent", "dc1", false, review.ContractKept},
		{"not when it is done", "dc1", "dc2", "parent", "dc1", true, review.ContractBroken},
		{"a class that it chose itself counts for nothing", "dc1", "dc1", "explicit", "", true, review.ContractBroken},
		{"nor does one outside the allowed nodes", "dc3", "dc3", "parent", "", true, review.FenceBroken},
		{"from no class to one, before the child is updated", "dc1", "", "", "", true, review.ContractBroken},
		{"a malformed label waives nothing", "dc1", policy.NoneBefore, "parent", "", true, review.ContractBroken},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := tenantWorld()
			req := tenantPod(w, tt.zone, "dc2")
			parent := w.cached["HelmRelease/app"]
			parent.Release = &lineage.Release{Generation: 2, ObservedGeneration: 2, Ready: true}
			part := object(lineage.HelmRelease, "part")
			part.Namespace = atHome
			part.Labels = map[string]string{lineage.LabelFluxName: "app", policy.ClassLabel: tt.class}
			part.Annotations = map[string]string{policy.SourceAnnotation: tt.source, policy.PreviousAnnotation: tt.previous}
			part.Release = &lineage.Release{Generation: 2, ObservedGeneration: 2, Ready: tt.settled}
			w.cached["HelmRelease/part"], w.live["HelmRelease/part"] = part, part
			req.Pod.Metadata.Labels[lineage.LabelFluxName] = "part"
			if v := evaluatePod(w, req); v.Reason != tt.want {
				t.Errorf("got %s %s: %s", v.Kind, v.Reason, v.Message)
			}
		})
	}
}

func TestOutside_ChecksAllowedNodesForAnyClass(t *testing.T) {
	policies := policy.New(class("dc1", "dc1"), class("dc2", "dc2")).WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{"dc1"}})
	far := &corev1.Node{}
	far.Labels = map[string]string{"zone": "dc2", "disk": "ssd"}
	for _, v := range []review.Verdict{
		{Kind: review.Allowed, Reason: review.ClassChanging, Facts: review.Facts{Classes: []string{"dc1"}}},
		{Kind: review.Denied, Reason: review.FenceBroken, Facts: review.Facts{Classes: []string{"dc2"}}},
		{Kind: review.Unknown, Reason: review.ClassAwaited},
	} {
		if !v.Outside(policies, "tenant-acme")(far) || v.Outside(policies, "shop")(far) {
			t.Errorf("%s: want it outside in a restricted namespace, and only there", v.Reason)
		}
	}
}
