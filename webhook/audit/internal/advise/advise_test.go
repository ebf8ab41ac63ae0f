package advise

import (
	"cmp"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// fixedTrials gives the same result for every change.
type fixedTrials bool

func (f fixedTrials) RunsEdited(*admit.Item, *corev1.Pod) bool { return bool(f) }

func (f fixedTrials) FitsWithOneUnavailable(*admit.Workload) bool { return bool(f) }

// outsideDeployment returns a Diagnosis without findings. Its Items are a template and a Pod outside its class.
func outsideDeployment() *diagnose.Diagnosis {
	w := &admit.Workload{Object: inventory.Object{APIVersion: "apps/v1", Kind: "Deployment", Namespace: "shop", Name: "web"}, Kind: inventory.Deployment, Pods: 1}
	templates := &inventory.Templates{Object: w.Object}
	templates.Needs, templates.Status.RollsOut = &corev1.PodSpec{}, true
	allowed := &review.Verdict{Kind: review.Allowed, Reason: review.ContractKept}
	template := admit.NewItem(inventory.TemplateSubject(templates, &review.Request{Template: &review.Template{Path: "spec.template"}}), allowed)
	pod := admit.NewItem(&inventory.Subject{Object: inventory.PodObject("shop", "web-1"), Node: "n1"}, allowed)
	pod.Outside, pod.Outdated = true, true
	w.Items, template.Workload, pod.Workload = []*admit.Item{template, pod}, w, w
	c := inventory.NewCluster(state.New(state.Options{}), inventory.Scenario{}, time.Time{})
	return diagnose.New(diagnose.Input{Result: &admit.Result{Cluster: c, Items: w.Items, Workloads: []*admit.Workload{w}}})
}

func TestOnItem_PodOutsideItsClass(t *testing.T) {
	type change func(*diagnose.Diagnosis)
	finding := func(kind diagnose.Kind, reason review.Reason, cause *restart.Cause) change {
		return func(d *diagnose.Diagnosis) {
			fact := &diagnose.Fact{Kind: kind, Item: d.Items[1], Cause: cause, Restart: restart.Result{Failure: &restart.Failure{}}}
			d.Findings = append(d.Findings, &diagnose.Finding{Fact: fact, Reason: reason, Objects: []inventory.Object{fact.Item.Object}})
		}
	}
	stalls := finding(diagnose.NoFit, diagnose.ReasonPendingInClass, &restart.Cause{Kind: restart.CauseRollout})
	withoutRollout := func(pods int) change {
		return func(d *diagnose.Diagnosis) { d.Items[0].Templates.Status.RollsOut, d.Workloads[0].Pods = false, pods }
	}
	const postponed = "adopt the namespace first, and only then restart it"
	for _, tt := range []struct {
		name          string
		change        change
		trials        fixedTrials
		text, command string // of the best fix; command is the part before the namespace
	}{
		{"no obstacle", func(*diagnose.Diagnosis) {}, false, "restart it", "kubectl rollout restart"},
		{"one Pod without a rollout", withoutRollout(1), false, "delete the Pod", "kubectl delete --ignore-not-found"},
		{"several Pods without a rollout", withoutRollout(2), false, "delete its Pods one at a time", ""},
		{"not governed yet", func(d *diagnose.Diagnosis) { d.Cluster.Adoption = true }, false, postponed, ""},
		{"not injected yet", func(d *diagnose.Diagnosis) { d.Cluster.Injection = map[string]bool{"shop": true} }, false, postponed, ""},
		{"exempt", func(d *diagnose.Diagnosis) { d.Items[1].Reason = review.Exempt }, false, "", ""},
		{"would preempt", finding(diagnose.Preempts, diagnose.ReasonWouldPreempt, nil), false, "add capacity to the class", ""},
		{"stalls, and an edit helps", stalls, true, "set spec.strategy.rollingUpdate.maxUnavailable to 1, so that an old Pod stops first", "kubectl patch"},
		{"stalls, and no edit helps", stalls, false, "replace all its Pods at once, for example by scaling it to zero and back", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := outsideDeployment()
			tt.change(d)
			best := cmp.Or(Run(d, tt.trials).OnItem(d.Items[1]).Fixes...)
			if command, _, _ := strings.Cut(best.Command, " -n shop"); best.Text != tt.text || command != tt.command {
				t.Errorf("got %q with command %q, want %q with %q", best.Text, best.Command, tt.text, tt.command)
			}
		})
	}
}
