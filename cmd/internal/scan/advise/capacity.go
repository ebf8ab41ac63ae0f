package advise

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	resourcehelpers "k8s.io/component-helpers/resource"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// OfCapacity explains a result of Diagnosis.CapacityWarning.
func OfCapacity(f *diagnose.Fact) Advice {
	switch f.Kind {
	case diagnose.AwaitsAutoscaler:
		return newAdvice(describeScaling(f))
	case diagnose.PreemptsForNow:
		return OfPreemption(f.Item, f.Restart)
	}
	return newAdvice("a new Pod may find no room (" + f.Restart.RoomDoubt + ")")
}

// addCapacity returns the fix that adds capacity for the Pods of a workload that do not fit, such as "add capacity
// to the class for 2 more Pods, each with 4 cpu". It does not subtract the free capacity of the class, because that is
// scattered over nodes on which the Pods do not fit. failure is the result of a simulated restart, or nil.
func addCapacity(it *admit.Item, failure *restart.Failure) fix.Fix {
	pod := podrequest.Pod(it.Request, it.FullSpec)
	count := countArriving(it.Workload)
	if failure != nil && failure.Unplaced > 0 { // the simulation has counted the Pods that find no node
		pod = failure.Pod
		count = failure.Unplaced
	}

	requests := resourcehelpers.PodRequests(pod, resourcehelpers.PodResourcesOptions{})
	var amounts []string
	for _, name := range slices.Sorted(maps.Keys(requests)) {
		if amount := requests[name]; !amount.IsZero() {
			amounts = append(amounts, fmt.Sprintf("%s %s", amount.String(), name))
		}
	}

	text := "add capacity to the class for 1 more Pod"
	each := ", with "
	if count > 1 {
		text = fmt.Sprintf("add capacity to the class for %d more Pods", count)
		each = ", each with "
	}
	if len(amounts) > 0 {
		text += each + strings.Join(amounts[:min(len(amounts), MaxNames)], " and ")
	}
	return fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin, Text: text}
}

// countArriving returns the number of Pods that a workload has yet to start in its class: those that are missing,
// unscheduled or outside the class. It returns at least 1, also for a nil workload.
func countArriving(w *admit.Workload) int {
	if w == nil {
		return 1
	}

	count := w.Missing
	for _, it := range w.Items {
		if it.IsPod() && (!it.IsScheduled() || it.Outside) {
			count++
		}
	}
	return max(count, 1)
}
