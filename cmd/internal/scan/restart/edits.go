package restart

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file checks the effects of an edit of a workload that the joint restart does not show. None is certain to stop a
// Pod, so all are doubts about room.

// checkEdits adds a doubt to a workload whose restart is safe so far, if one of its rollouts may stall. It checks the
// workloads that the change edits, and those whose Pods all predate an earlier edit.
func (r *run) checkEdits() {
	hasFinding := func(it *admit.Item) bool {
		result := r.predictions[it]
		return result != nil && (result.Failure != nil || result.Doubt != "" || result.RoomDoubt != "")
	}

	for _, w := range r.Admitted.Workloads {
		if w.Template() == nil || !w.HasPods() || !r.cluster.Includes(w.Object.Namespace) {
			continue
		}
		hasUnknownTemplate := w.CurrentPod == nil && (w.Kind == inventory.StatefulSet || w.Kind == inventory.DaemonSet)
		isEdited := w.CurrentPod != nil && w.RollsOut() && w.Template().IsReplacedByChange()
		if !hasUnknownTemplate && !isEdited || slices.ContainsFunc(w.Items, hasFinding) {
			continue
		}

		rollout := r.planner.planRollout(w, HasOlderPods, everyPod)
		var doubt roomDoubt
		if hasUnknownTemplate {
			doubt = r.doubtAboutSidecars(r.planner.planRollout(w, HasOlderPods, (*admit.Item).IsOlder))
		} else {
			doubt = cmp.Or(r.doubtAboutStrategy(rollout), r.doubtAboutScaleUp(rollout))
		}
		if doubt.text == "" {
			continue
		}
		for _, it := range rollout.items() {
			own := r.predictionOf(it)
			own.RoomDoubt, own.RoomReason = bounded.Shorten(doubt.text, maxDoubtLength), doubt.reason
		}
	}
}

// roomDoubt says why a rollout may stall. It is zero if there is no doubt.
type roomDoubt struct {
	text   string
	reason *placement.Reason // may be nil
}

func newRoomDoubt(text string, reason *placement.Reason) roomDoubt {
	return roomDoubt{text + ": " + reason.Summary(), reason}
}

// doubtAboutSidecars says why a rollout may stall if the template of the running Pods is not known. What only those Pods
// have may come from that template, or from a webhook that adds it again.
func (r *run) doubtAboutSidecars(rollout *plan) roomDoubt {
	for i := range rollout.steps {
		rollout.steps[i].newPod.KeepsExtras = true
	}
	result, err := r.simulateAlone(rollout, admit.WithPolicy, placement.FullResult)
	if err != nil || result.Reasons == nil {
		return roomDoubt{}
	}
	return newRoomDoubt("its Pods have containers or requests that its template lacks, and a webhook may add them again", cmp.Or(result.Reasons...))
}

// doubtAboutStrategy says why the next rollout of a workload may stall with its new update strategy, if it would finish
// with the stored one. Such an edit starts no rollout itself.
func (r *run) doubtAboutStrategy(rollout *plan) roomDoubt {
	edited := rollout.workload.Template().TemplateOf
	stored := &edited.AsStored().Status
	if edited.ReplacesPods || stored.Halted || stored.Strategy == rollout.strategy {
		return roomDoubt{}
	}
	withStoredStrategy := *rollout
	withStoredStrategy.strategy = stored.Strategy

	after, err := r.simulateAlone(rollout, admit.WithPolicy, placement.FullResult)
	if err != nil || after.Reasons == nil && after.Unknown == nil {
		return roomDoubt{}
	}
	if before, err := r.simulateAlone(&withStoredStrategy, admit.WithPolicy, placement.FullResult); err != nil || !isSafe(before) {
		return roomDoubt{}
	}

	if reason := cmp.Or(after.Reasons...); reason != nil {
		return newRoomDoubt("its next rollout would stall with the new update strategy", reason)
	}
	return roomDoubt{"its next rollout may stall with the new update strategy: " + strings.Join(after.Unknown, "; "), after.RoomReason}
}

// doubtAboutScaleUp says why a Deployment that gets both a new template and more replicas may not start its rollout. Its
// controller first scales the old ReplicaSet to the new count, and those Pods can take the room of the new ones.
func (r *run) doubtAboutScaleUp(rollout *plan) roomDoubt {
	w := rollout.workload
	hasRollingUpdate := w.Kind == inventory.Deployment && !rollout.strategy.Paired
	if !hasRollingUpdate || !w.Template().TemplateOf.ReplacesPods || !r.scalesUp(rollout) {
		return roomDoubt{}
	}

	input, err := r.inputOf(rollout, admit.WithPolicy)
	if err != nil {
		return roomDoubt{} // the joint restart has reported it
	}
	old, err := placement.FromPod(w.CurrentPod.ExistingPod())
	if err != nil {
		return roomDoubt{}
	}
	old = old.Recreated()
	old.Generated = true

	// Add a Pod of the old template for each missing replica. If no Pod may stop first, a new one must fit beside them.
	scaleUp := placement.Restart{Name: input.Name, Paired: true, Ordered: true}
	var surge []placement.Replica
	for _, replica := range input.Replicas {
		if replica.Old == nil {
			scaleUp.Replicas = append(scaleUp.Replicas, placement.Replica{Request: old})
		}
		if replica.Old == nil && input.MaxUnavailable == 0 {
			surge = []placement.Replica{replica}
		}
	}
	scaleUp.Replicas = append(scaleUp.Replicas, surge...)

	if reason := cmp.Or(r.simulate(scaleUp)[0].Reasons...); reason != nil {
		return newRoomDoubt("its controller first adds Pods of the old template, so change the template first and the replicas afterwards", reason)
	}
	return roomDoubt{}
}
