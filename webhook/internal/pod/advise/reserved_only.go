package advise

import (
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// OnReservedNodes explains a decision of the rule for reserved nodes alone. It leaves out the notices about
// the Pod's labels and annotations, which that rule does not read.
func OnReservedNodes(o *Outcome) verdict.Verdict {
	w := newWriter(o)
	v := w.explainRuntimeClass(w.explainFinding())
	v.Facts.ReservedNodesOnly = true
	return v
}

// isDeniedForReservedNodes reports whether the chart value reservedNodes denies all Pods of a template whose violation
// the mode allows. A per-node workload loses only some Pods, and the constraints of a gated Pod can still change.
func (w *writer) isDeniedForReservedNodes() bool {
	isWaived := w.decision.Waiver == decide.WarnAction || w.decision.Waiver == decide.AuditAction
	mayGetPods := w.IsDaemonSetTemplate() || w.IsPerNodeTemplate() || len(w.Pod.Spec.SchedulingGates) > 0 || w.RuntimeClass.Unread
	if !isWaived || mayGetPods {
		return false
	}
	_, decision := decide.PredictReservedNodes(w.Description)
	return decision.Kind == verdict.Denied
}
