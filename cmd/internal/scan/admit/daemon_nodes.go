package admit

import (
	"cmp"
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file compares the nodes of a DaemonSet now with those after a restart, at which the webhook may inject a class
// into its template. It uses no verdict, so it also covers the DaemonSets of operators, and those whose Pods the API
// server does not send to the webhook.

// DaemonNodes says what a DaemonSet does with a Pod on each node.
type DaemonNodes struct {
	// Departures has an entry for each node of the cluster.
	Departures map[string]Departure
	// Gained and Lost count the nodes that a restart would add to those of the stored template, and remove from them.
	Gained, Lost int
	LosesAll     bool // a restart would leave it no node

	Reservations Reservations
	Delivery     Delivery // set only in the scans for a change
}

// Departure says when a DaemonSet gives up a node.
type Departure struct {
	When DepartureTime
	// Taint is the taint that its new Pod would not tolerate, if that is the only cause.
	Taint *corev1.Taint
	// RecreatesPod is true if the controller would replace a deleted Pod on the node, until the next rollout.
	RecreatesPod bool
}

// DepartureTime is higher for an earlier departure.
type DepartureTime int

// The times of a departure.
const (
	Never DepartureTime = iota
	AtNextRollout
	Now
)

// predictDaemonNodes sets DaemonNodes on the templates and Pods of the workload's DaemonSets. An operator's resource can
// have several.
func predictDaemonNodes(ctx context.Context, e *evaluate.Evaluator, in *inventory.Inventory, w *Workload) {
	known := map[*inventory.Controller]*DaemonNodes{}
	for _, it := range w.Items {
		t := it.TemplateOf
		if stored := it.AsStored(); stored.IsDaemonPod() {
			t = cmp.Or(in.ControllersOf(stored)...) // the first is the Pod's direct controller
		}
		if t == nil || t.Daemon == nil || len(e.Nodes()) == 0 {
			continue
		}

		if known[t] == nil {
			known[t] = compareDaemonNodes(ctx, e, t)
			known[t].Delivery = examineDelivery(ctx, e, t, w.Release)
		}
		it.DaemonNodes = known[t]

		// planDaemonPods does this for a DaemonSet that is a workload of its own.
		if departure := it.DaemonNodes.Departures[it.Node]; t.Controlled && departure.When != Never {
			it.Replacement = nil
			it.Deleted = true
			if !departure.RecreatesPod {
				it.clearViolation()
			}
		}
	}
}

// restartedTemplate returns a template of a DaemonSet as its controller would see it after a restart.
func restartedTemplate(ctx context.Context, e *evaluate.Evaluator, t *inventory.Controller, template review.Pod) *corev1.Pod {
	request := &review.Request{Namespace: t.Owner.Namespace, Pod: template, Template: t.Daemon.Template, Now: e.Now}
	if e.IsGoverned(request.Namespace) {
		request.Pod = e.ReviewerFor(request.Namespace).RestartedTemplate(ctx, request)
	}
	return daemonTemplate(inventory.TemplateSubject(t, request))
}

func compareDaemonNodes(ctx context.Context, e *evaluate.Evaluator, t *inventory.Controller) *DaemonNodes {
	stored := daemonTemplate(inventory.TemplateSubject(t, t.Daemon))
	restarted := restartedTemplate(ctx, e, t, t.Daemon.Pod)

	now := sets.New(constraints.DaemonNodes(ctx, stored, e.Nodes())...)
	afterRestart := sets.New(constraints.DaemonNodes(ctx, restarted, e.Nodes())...)
	result := &DaemonNodes{
		Departures:   make(map[string]Departure, len(e.Nodes())),
		Gained:       afterRestart.Difference(now).Len(),
		Lost:         now.Difference(afterRestart).Len(),
		LosesAll:     now.Len() > 0 && afterRestart.Len() == 0,
		Reservations: examineReservations(ctx, e, t, stored, restarted),
	}

	// The controller deletes a Pod at once if the labels of its node do not match. A NoSchedule taint keeps only the
	// Pod's replacement away.
	matchesNow, matchesAfterRestart := constraints.NewMatcher(stored), constraints.NewMatcher(restarted)
	for _, node := range e.Nodes() {
		departure := Departure{RecreatesPod: now.Has(node)}
		isDroppedByRollout := t.ReplacesPods && !now.Has(node) // the predicted change applies a new template
		switch {
		case !matchesNow(node), isDroppedByRollout:
			departure.When = Now
		case !afterRestart.Has(node):
			departure.When = AtNextRollout
		}

		if matchesAfterRestart(node) && !afterRestart.Has(node) { // its labels match, so look for a taint
			if taints := constraints.Untolerated(node, restarted.Spec.Tolerations); len(taints) > 0 {
				departure.Taint = &taints[0]
			}
		}
		result.Departures[node.Name] = departure
	}
	return result
}
