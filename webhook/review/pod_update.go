package review

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/webhook/internal/pod/advise"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file holds the three changes that Reviewer.Update evaluates.

// reviewBinaryChange validates a new binary-affinity value.
func reviewBinaryChange(reads *gather.Reads, req *Request, old *Pod) Verdict {
	changed := req.as(gather.BinaryChange)
	changed.Pod.Metadata = old.Metadata // use the owners from before the update
	changed.Pod.Metadata.Annotations = req.Pod.Metadata.Annotations

	owned := reads.Owners(changed)
	o := &advise.Outcome{Pod: owned, Decision: decide.BinaryChange(owned)}
	return withDecision(advise.OnBinaryChange(o), o)
}

// reviewGateRemoval evaluates the Pod like a new one. earlier is the verdict on the rest of the update.
func reviewGateRemoval(ctx context.Context, g *gather.Gatherer, req *Request, old *Pod, earlier *Verdict) Verdict {
	ungated := req.as(gather.GateRemoval)
	ungated.Pod.Metadata = old.Metadata // ignore owners that are removed in the same update
	o := decideRequest(ctx, g, req, ungated, decidePod)
	v := withDecision(advise.OnPod(o, earlier.Warnings), o)
	if v.Admits() {
		v.Facts.Weighted = earlier.Facts.Weighted
	}
	return v
}

// reviewAddedTolerations returns earlier, the verdict on the rest of the update, unless the tolerations
// could take the Pod to reserved nodes.
func reviewAddedTolerations(reads *gather.Reads, req *Request, added []corev1.Toleration, earlier *Verdict) Verdict {
	d := reads.Cached(reads.Owners(req.as(gather.TolerationChange)))
	decision := decide.AddedTolerations(d, added)
	if decision.NeedsLiveRead() {
		action := decision.Action // it is logged even if the live read fails
		d = reads.Live(d)
		decision = decide.AddedTolerations(d, added)
		decision.Action = action
	}
	if decision.Reason == Unchanged {
		return *earlier
	}

	o := &advise.Outcome{Pod: d, Decision: decision}
	v := withDecision(advise.OnAddedTolerations(o), o)
	v.Warnings = slices.Concat(earlier.Warnings, v.Warnings)
	return v
}

func changesBinaryValue(pod, old *Pod) bool {
	value, found := pod.Metadata.Annotations[binaryaffinity.Annotation]
	before, had := old.Metadata.Annotations[binaryaffinity.Annotation]
	return found != had || value != before
}

// removesLastGate reports whether the update makes the Pod schedulable. After that, its node
// constraints cannot change.
func removesLastGate(pod, old *Pod) bool {
	return len(old.Spec.SchedulingGates) > 0 && len(pod.Spec.SchedulingGates) == 0
}

// addedTolerations returns the tolerations that an update adds to a Pod. A change of
// tolerationSeconds adds none.
func addedTolerations(pod, old *Pod) (added []corev1.Toleration) {
	had := map[corev1.Toleration]bool{}
	for _, toleration := range old.Spec.Tolerations {
		toleration.TolerationSeconds = nil
		had[toleration] = true
	}
	for _, toleration := range pod.Spec.Tolerations {
		toleration.TolerationSeconds = nil
		if !had[toleration] {
			added = append(added, toleration)
		}
	}
	return added
}
