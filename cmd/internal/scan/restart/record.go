package restart

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
)

// This file turns the placement engine's result for a plan into the Prediction of each Pod and template. A plan lists the
// Pods that the restart of one workload deletes and creates. Its rivals are the workloads that compete for its nodes.

// record copies the result of a plan to its Pods and templates. If some Pods or quotas were not read, it first
// edits result in place, so that a success becomes unknown. A failure still holds, because more Pods only take
// capacity away. The exception is a Pod affinity, which an unread Pod may satisfy.
func (r *run) record(p *plan, input *placement.Restart, result *placement.RestartResult) {
	if risk := r.checkDrivers(p, input, result); risk.Gaps != nil {
		r.predictionOf(p.workload.Representative()).DriverRisk = risk
	}

	items := p.items()
	if unread := r.unreadPodsOrQuotas(p.workload.Object.Namespace); unread != nil {
		result.Unknown = append([]string{unread.Error()}, result.Unknown...)
		result.DependsOnRoom = false

		// Reasons has a nil entry for each Pod that fits, so this is the reason of the first Pod that does not.
		reason := cmp.Or(result.Reasons...)
		failsOnAffinity := reason != nil && reason.Stage == placement.StageAffinity
		if failsOnAffinity && slices.ContainsFunc(items, selectsOtherNamespaces) {
			result.Reasons = nil // the Pod that it needs may be among the unread ones
		}
	}

	var aboutRoom string
	somePodFails := result.Reasons != nil
	switch {
	case somePodFails:
		r.recordFailures(p, result)
	case result.DependsOnRoom:
		aboutRoom = bounded.Shorten(strings.Join(result.Unknown, "; "), maxDoubtLength)
	case len(result.Unknown) > 0:
		r.setDoubt(strings.Join(result.Unknown, "; "), items...)
	}

	var victims []inventory.Object
	for _, key := range result.Victims {
		victims = append(victims, inventory.PodObject(key.Namespace, key.Name))
	}

	var stranded []*admit.Item
	for _, key := range result.Stranded {
		stranded = append(stranded, r.victims.find(key))
	}

	// The template of a CronJob is in two plans, so do not clear the other plan's Displaced and Victims.
	for _, it := range items {
		own := r.predictionOf(it)
		own.Trigger = p.trigger
		own.Displaced = own.Displaced || result.Displaced
		own.RoomDoubt, own.RoomReason = cmp.Or(own.RoomDoubt, aboutRoom), cmp.Or(own.RoomReason, result.RoomReason)
		own.ImmediateClaim = cmp.Or(own.ImmediateClaim, result.ImmediateClaim)
		if victims != nil {
			own.Victims = victims
			own.Harm = max(own.Harm, r.victims.harmOf(result))
		}
		if stranded != nil {
			own.Stranded = stranded
		}
	}
}

// recordFailures sets the Failure of each Pod or template whose new Pod finds no node.
func (r *run) recordFailures(p *plan, result *placement.RestartResult) {
	blame, reasonWithoutClass := r.blameFor(p, result)
	var rivals []inventory.Object
	rivalsMayStay := len(result.Rivals) > 0
	for _, i := range result.Rivals {
		rivals = append(rivals, r.plans[i].workload.Object)
		rivalsMayStay = rivalsMayStay && r.planner.onlyTestsReplacement(r.plans[i])
	}

	for i, reason := range result.Reasons {
		if reason == nil {
			continue
		}

		next := p.steps[i].newPod
		it := next.Source
		if !it.IsPod() {
			it = p.workload.Template() // it stands for the missing Pods, including those built for a DaemonSet
		}
		own := r.predictionOf(it)
		if own.Failure != nil {
			continue // several steps can share an item, and the first failure is kept
		}

		cause := causeOf(r.Admitted, next, r.Admitted.LimitOf(it), reason, result)
		cause.Rivals = rivals
		if p.trigger == Neighbour && !cause.IsRejection() {
			cause.Kind = CauseRollout // only its surge Pod lacks room
		}

		// Full means that only resources are lacking. Exceeds means that the restarting workloads alone need too many.
		isQueued := p.isQueued && !cause.LacksDriver // the simulation of the queue does not check drivers
		fullForNow := result.Full && !result.Exceeds || isQueued
		own.Failure = &Failure{
			Cause:              cause,
			Blame:              blame,
			Reason:             reason,
			ReasonWithoutClass: reasonWithoutClass,
			Pod:                r.Admitted.NextPod(next, admit.WithPolicy),
			Trigger:            p.trigger,
			Unplaced:           result.Pending,
			LacksOnlyRoom:      result.Full,
			TopologyKey:        topologyKeyOf(reason),
			FullForNow:         fullForNow,
			IsQueued:           isQueued,
			RivalsMayStay:      rivalsMayStay,
			NoDaemonNodes:      slices.Contains(p.workload.DaemonPods, it),
		}
	}
}

// selectsOtherNamespaces reports whether a Pod's affinity or anti-affinity terms can select Pods of other namespaces.
// If the Pod cannot be parsed, it assumes that they can.
func selectsOtherNamespaces(it *admit.Item) bool {
	pod := podrequest.Pod(it.Request, nil) // the terms are in the request, so the Pod's other needs are left out
	request, err := placement.FromPod(pod)
	return err != nil || request.Crosses()
}
