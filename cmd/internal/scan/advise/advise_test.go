package advise

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// fixedTrials gives the same result for every change.
type fixedTrials bool

func (f fixedTrials) TryEdited(*admit.Item, *corev1.Pod) (restart.Phase, nodelimit.Limit) {
	if f {
		return restart.Running, nodelimit.Limit{}
	}
	return restart.Pending, nodelimit.Limit{}
}

func (f fixedTrials) FitsWithOneUnavailable(*admit.Workload) bool { return bool(f) }

func (f fixedTrials) FitTogether([]Edit) bool { return bool(f) }

func (f fixedTrials) FinishesRollout(*admit.Workload) bool { return bool(f) }

// Budgets returns one that lets no Pod with the label "quorum" stop.
func (fixedTrials) Budgets(namespace string) (map[types.NamespacedName]*policyv1.PodDisruptionBudget, error) {
	if namespace != "shop" {
		return nil, errors.New("forbidden")
	}
	budget := &policyv1.PodDisruptionBudget{}
	budget.Namespace, budget.Spec.Selector = namespace, &metav1.LabelSelector{MatchLabels: map[string]string{"quorum": ""}}
	return map[types.NamespacedName]*policyv1.PodDisruptionBudget{{Namespace: namespace, Name: "quorum"}: budget}, nil
}

// outsideDeployment returns a Diagnosis without findings. Its Items are a template and a Pod outside its class.
func outsideDeployment() *diagnose.Diagnosis {
	w := &admit.Workload{Object: inventory.Object{APIVersion: "apps/v1", Kind: "Deployment", Namespace: "shop", Name: "web"}, Kind: inventory.Deployment}
	templates := &inventory.Controller{Object: w.Object}
	templates.FullSpec, templates.Status.RollsOut = &corev1.PodSpec{}, true
	allowed := &review.Verdict{Kind: review.Allowed, Reason: review.ContractKept}
	owner := &lineage.Object{GroupKind: inventory.Deployment, Namespace: "shop", Name: "web"}
	template := admit.NewItem(inventory.TemplateSubject(templates, &review.Request{Template: &review.Template{Owner: owner, Path: "spec.template"}}), allowed)
	request := &review.Request{Namespace: "shop"}
	request.Pod.Metadata.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Controller: new(true)}}
	pod := admit.NewItem(&inventory.Subject{Object: inventory.PodObject("shop", "web-1"), Node: "n1", Request: request}, allowed)
	pod.Outside, pod.Outdated = true, true
	w.Items, template.Workload, pod.Workload = []*admit.Item{template, pod}, w, w
	c := inventory.NewCluster(state.New(state.Options{}), inventory.Scenario{}, time.Time{})
	restarts := restart.Predictions{template: {Phase: restart.Running}, pod: {Phase: restart.Running}}
	return diagnose.New(diagnose.Evidence{Restarts: restarts, Admission: &admit.Admission{Cluster: c, Items: w.Items, Workloads: []*admit.Workload{w}}})
}

func TestOnItem_PodOutsideItsClass(t *testing.T) {
	type change func(*diagnose.Diagnosis)
	finding := func(kind diagnose.Kind, reason review.Reason, cause *restart.Cause) change {
		return func(d *diagnose.Diagnosis) {
			fact := &diagnose.Fact{Kind: kind, Item: d.Items[1], Cause: cause, Restart: restart.Prediction{Failure: &restart.Failure{}}}
			d.Findings = append(d.Findings, &diagnose.Finding{Fact: fact, Reason: reason, Severity: diagnose.Warning, Objects: []inventory.Object{fact.Item.Object}})
		}
	}
	stalls := finding(diagnose.NoFit, diagnose.ReasonPendingInClass, &restart.Cause{Kind: restart.CauseRollout})
	withoutRollout := func(pods int) change {
		return func(d *diagnose.Diagnosis) {
			w := d.Workloads[0]
			w.Status().RollsOut = false
			w.Items = slices.Concat(w.Templates(), slices.Repeat(w.Pods(), pods))
		}
	}
	const byHand = "decide whether to delete its Pods one at a time; each Pod is down until its replacement is ready"
	const postponed = "adopt the namespace first, and only then restart it"
	for _, tt := range []struct {
		name          string
		change        change
		trials        fixedTrials
		text, command string // of the best fix; command is the part before the namespace
	}{
		{"no obstacle", func(*diagnose.Diagnosis) {}, true, "restart it", "kubectl rollout restart"},
		{"one Pod without a rollout", withoutRollout(1), false, byHand, ""},
		{"several Pods without a rollout", withoutRollout(2), false, byHand, ""},
		{"not governed yet", func(d *diagnose.Diagnosis) { d.Cluster.Adoption = true }, false, postponed, ""},
		{"not injected yet", func(d *diagnose.Diagnosis) { d.Cluster.Injection = map[string]bool{"shop": true} }, false, postponed, ""},
		{"exempt", func(d *diagnose.Diagnosis) { d.Items[1].Reason = review.Exempt }, false, "", ""},
		{"would preempt", finding(diagnose.Preempts, diagnose.ReasonWouldPreempt, nil), false, "add capacity to the nodes that it can use for 1 more Pod", ""},
		{"stalls, and an edit helps", stalls, true, "set spec.strategy.rollingUpdate.maxUnavailable to 1, so that an old Pod stops first; each rollout then runs with one Pod fewer", ""},
		{"stalls, and no edit helps", stalls, false, "replace all its Pods at once, for example by scaling it to zero and back; it is down meanwhile", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := outsideDeployment()
			tt.change(d)
			best := cmp.Or(Run(d, tt.trials).OnItem(d.Items[1]).Fixes...)
			if command, _, _ := strings.Cut(best.Command, " -n shop"); best.Line() != tt.text || command != tt.command {
				t.Errorf("got %q with command %q, want %q with %q", best.Line(), best.Command, tt.text, tt.command)
			}
		})
	}
}

func TestOnItem_OffersRestartCommandOnlyIfHarmless(t *testing.T) {
	type diagnosis = *diagnose.Diagnosis
	ownedBy := func(apiVersion, kind string) func(diagnosis) {
		return func(d diagnosis) {
			ref := &d.Items[1].Request.Pod.Metadata.OwnerReferences[0]
			ref.APIVersion, ref.Kind = apiVersion, kind
		}
	}
	for name, tt := range map[string]struct {
		change func(diagnosis)
		stalls bool
		cost   string // empty if the fix has a command
	}{
		"one of two stops":         {change: func(diagnosis) {}},
		"fits only if others move": {change: func(diagnosis) {}, stalls: true, cost: "may stay Pending"},
		"not simulated":            {change: func(d diagnosis) { d.Restarts = nil }, cost: "may stay Pending"},
		"unread volume":            {change: func(d diagnosis) { d.UnreadVolumes[d.Items[1].Object] = errors.New("forbidden") }, cost: "may stay Pending"},
		"both stop":                {change: func(d diagnosis) { d.Items[0].TemplateOf.Status.Strategy.MaxUnavailable = 2 }, cost: "all 2 Pods at once"},
		"only one runs":            {change: func(d diagnosis) { d.Workloads[0].Items = d.Items }, cost: "its only Pod"},
		"partition":                {change: func(d diagnosis) { d.Items[0].TemplateOf.Status.Partitioned = true }, cost: "partition"},
		"not ready":                {change: func(d diagnosis) { d.Items[1].Unready = true }, cost: "not ready"},
		"budget":                   {change: func(d diagnosis) { d.Items[1].Request.Pod.Metadata.Labels = map[string]string{"quorum": ""} }, cost: "PodDisruptionBudget quorum"},
		"unread budgets":           {change: func(d diagnosis) { d.Items[1].Object.Namespace = "other" }, cost: "could not be read"},
		"DaemonSet":                {change: func(d diagnosis) { d.Workloads[0].Kind = inventory.DaemonSet }, cost: "may take it off some nodes"},
		"no controller":            {change: func(d diagnosis) { d.Items[1].Request.Pod.Metadata.OwnerReferences = nil }, cost: "no controller"},
		"Job":                      {change: ownedBy("batch/v1", "Job"), cost: "its Job fail"},
		"workflow":                 {change: ownedBy("tekton.dev/v1", "TaskRun"), cost: "its TaskRun fail"},
		"operator":                 {change: ownedBy("example.com/v1", "Database"), cost: "how its Database handles"},
		"proposed change":          {change: func(d diagnosis) { d.Cluster.Change = &inventory.Change{} }, cost: "apply the change first"},
	} {
		t.Run(name, func(t *testing.T) {
			d := outsideDeployment()
			w, status := d.Workloads[0], &d.Items[0].TemplateOf.Status
			w.Items, status.Wanted, status.Strategy.MaxUnavailable = append(w.Items, d.Items[1]), 2, 1
			tt.change(d)
			best := Run(d, fixedTrials(!tt.stalls)).OnItem(d.Items[1]).Fixes[0]
			if (best.Command != "") != (tt.cost == "") || !strings.Contains(best.Line(), tt.cost) {
				t.Errorf("got %q, want the cost %q", best, tt.cost)
			}
		})
	}
}
