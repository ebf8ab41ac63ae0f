package diagnose

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// Queue is the LocalQueue of a workload, and the flavors that Kueue assigned to it, if they were read.
type Queue struct {
	Name    string
	Flavors []string
}

// checkKueue reports each queued workload whose node constraints keep it from running. Kueue adds a flavor's
// node labels and tolerations to the Pods, so the user finds them in no manifest.
func checkKueue(d *Diagnosis) {
	fails := map[inventory.Object]bool{}
	for _, f := range d.Findings {
		selectsNoNode := f.Kind == NoFit && f.Cause.Kind == restart.CauseSelector && !f.Remedy.Excluded
		if selectsNoNode || f.Reason == ReasonPodsDenied {
			fails[f.Workload] = true
		}
	}

	isDenied := func(it *admit.Item) bool { return admit.ViolatesClass(it.Verdict, it.Reason) && !it.IsIdle() }
	for _, w := range d.Workloads {
		cannotRun := fails[w.Object] || slices.ContainsFunc(w.Items, isDenied)
		if !cannotRun || QueueOf(w) == "" {
			continue
		}

		// List each object once. The templates of one object are adjacent.
		members := []inventory.Object{w.Object}
		for _, it := range w.Items {
			if it.Object != w.Object && it.Object != members[len(members)-1] {
				members = append(members, it.Object)
			}
		}

		flavors, reportable := d.Lookups.KueueFlavors(members)
		if !reportable {
			continue // Kueue has chosen no flavor, or this scan does not read them
		}
		fact := Fact{Kind: QueuedByKueue, Queue: &Queue{Name: QueueOf(w), Flavors: flavors}}
		finding := d.addFinding(fact, Group{Namespace: w.Object.Namespace}, members...)
		finding.Workload = w.Object
	}
}

// QueueOf returns the workload's LocalQueue, or "". It prefers the label with which the user submitted the
// workload. The scan does not keep the labels of an owner of unknown kind, so the fallback is a different label,
// which Kueue adds to the Pod templates when it admits the workload.
func QueueOf(w *admit.Workload) (queue string) {
	if w.Owner != nil {
		queue = w.Owner.Labels[decoded.KueueQueueLabel]
	}
	for _, it := range w.Items {
		queue = cmp.Or(queue, it.PodLabels()["kueue.x-k8s.io/local-queue-name"])
	}
	return queue
}
