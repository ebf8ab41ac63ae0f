package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/gather"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
)

// This file injects a class into the two kinds of template from which nodes are chosen before any Pod
// exists: that of a DaemonSet which names a class, and that of a Job which Kueue manages. The record is
// kept in the template, so a rollback restores both together.

// WritesTemplate reports whether classes are injected into the template of a workload.
func WritesTemplate(owner *lineage.Object) bool {
	isQueuedJob := owner.GroupKind == decoded.JobKind && owner.Labels[decoded.KueueQueueLabel] != ""
	return owner.GroupKind == decoded.DaemonSetKind || isQueuedJob
}

// TemplateCanChange reports whether an update may change the injection of such a template. old is the JSON of
// the workload before it. A Job qualifies only if it gets another class or its first queue, while the API
// server still allows its node constraints to change.
func TemplateCanChange(req, before *gather.Request, old []byte) bool {
	if req.IsDaemonSetTemplate() {
		return true
	}
	var job struct {
		Spec struct {
			Suspend  bool           `json:"suspend"`
			Template bounded.Unread `json:"template"`
		} `json:"spec"`
		Status struct {
			StartTime string `json:"startTime"`
		} `json:"status"`
	}
	if err := bounded.Unmarshal(old, &job, 0); err != nil {
		return false
	}
	neverStarted := job.Spec.Suspend && job.Status.StartTime == ""
	getsFirstQueue := before.Template.Owner.Labels[decoded.KueueQueueLabel] == ""
	return neverStarted && (getsFirstQueue || req.WorkloadClass() != before.WorkloadClass())
}

// TemplateChange is what happens to the injection of a template.
type TemplateChange struct {
	// Undetermined is set if the classes are not known. The template then keeps its stored injection.
	Undetermined bool
	// Removed is set if Patch removes an injection that no longer applies.
	Removed bool
	Patch   []patch.Op // relative to the template
}

// TemplatePatch replaces the injection of a template by that of the plan, or removes one that no longer applies.
func TemplatePatch(d *gather.Description, plan *Plan) TemplateChange {
	shouldInject := d.Injects && (!d.IsDaemonSetTemplate() || injectsDaemonSet(d))
	switch {
	case plan.Decided:
		return TemplateChange{Patch: plan.Patch}
	case d.Policy == nil || d.Owners.Unresolved || shouldInject:
		return TemplateChange{Undetermined: true}
	case d.Record == nil:
		return TemplateChange{}
	}
	original := d.Pod
	decoded.Edit(&original, d.Record.Revert)
	setRecord(&original, nil)
	return TemplateChange{Removed: true, Patch: schedulingPatch(&d.Pod, &original)}
}

// injectsDaemonSet reports whether the template of a DaemonSet gets its classes. A default or a release's
// class alone never changes it, because that would remove running node agents. A stored DaemonSet, which has
// a UID, is evaluated as it is.
func injectsDaemonSet(d *gather.Description) bool {
	isWritten := d.Kind == gather.TemplateWrite || d.Template.Owner.UID == ""
	return d.Injects && isWritten && slices.Contains(d.Classes.Names, d.WorkloadClass())
}

// ForTemplate keeps the parts of an injection that decide which nodes are eligible. The Pods get the
// rest, including the tolerations that the API server and the DaemonSet controller also set.
func ForTemplate(injection *affinityclass.Injection) *affinityclass.Injection {
	if injection == nil {
		return nil
	}
	return &affinityclass.Injection{
		Classes: injection.Classes, NodeSelector: injection.NodeSelector, NodeAffinity: injection.NodeAffinity,
		Tolerations: slices.DeleteFunc(injection.Tolerations, func(t corev1.Toleration) bool {
			return t.Key == corev1.TaintNodeNotReady || t.Key == corev1.TaintNodeUnreachable
		}),
	}
}
