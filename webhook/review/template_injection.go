package review

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file injects a class into the two kinds of template from which nodes are chosen before any Pod
// exists: that of a DaemonSet which names a class, and that of a Job which Kueue manages. The record is
// kept in the template, so a rollback restores both together.

var (
	daemonSetKind = schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
	jobKind       = schema.GroupKind{Group: "batch", Kind: "Job"}
)

const kueueQueueLabel = "kueue.x-k8s.io/queue-name"

// MutateTemplate returns the changes to a workload, given as JSON. old is nil for a create. Only the
// Patch and Warnings of the result are set, and the patch applies to the workload.
func (r *Reviewer) MutateTemplate(ctx context.Context, namespace, group string, object, old []byte, now time.Time) (m Mutation, err error) {
	req, err := NewTemplate(namespace, group, object)
	if err != nil {
		return m, err
	}
	owner := req.Template.Owner
	if owner.GroupKind != daemonSetKind && (owner.GroupKind != jobKind || owner.Labels[kueueQueueLabel] == "") {
		return m, nil
	}
	req.writesTemplate, req.Now = true, now
	var before *Request
	if old != nil {
		if before, err = NewTemplate(namespace, group, old); err != nil {
			return m, err
		}
	}

	settled := false
	if owner.GroupKind == daemonSetKind || before == nil || jobClassCanChange(req, before, old) {
		m, settled = r.injectTemplate(ctx, req)
	}
	if !settled && before != nil {
		m.Patch = Restore(&req.Pod, &before.Pod)
	}
	for i := range m.Patch {
		m.Patch[i].Path = "/spec/template" + m.Patch[i].Path
	}
	return m, nil
}

// injectTemplate replaces the injection in a template, or removes one that no longer applies. It
// returns false if the classes could not be determined.
func (r *Reviewer) injectTemplate(ctx context.Context, req *Request) (m Mutation, settled bool) {
	// A DaemonSet is written rarely, and a class missed through a stale cache would stay missing.
	found, plan := r.planInjection(ctx, req, req.isDaemonSetTemplate())
	switch {
	case plan.decided:
		return Mutation{Patch: plan.patch}, true
	case found.tenancy == nil || found.unresolved() || found.injects && (!req.isDaemonSetTemplate() || found.injectsDaemonSet()):
		return m, false
	case found.record == nil:
		return m, true
	}
	original := req.Pod
	original.edit(found.record.Revert)
	original.setRecord(nil)
	m.Patch = schedulingPatch(&req.Pod, &original)
	m.Warnings = []string{clip(found.title() + ": its class is no longer injected, and was removed from spec.template; if the manifest now sets the same constraints, apply it again")}
	return m, true
}

// jobClassCanChange reports whether an update gives a Job another class, or its first queue, while the
// API server still allows its node constraints to change.
func jobClassCanChange(req, before *Request, old []byte) bool {
	var job struct {
		Spec struct {
			Suspend  bool           `json:"suspend"`
			Template bounded.Unread `json:"template"`
		} `json:"spec"`
		Status struct {
			StartTime string `json:"startTime"`
		} `json:"status"`
	}
	if bounded.Unmarshal(old, &job, 0) != nil || !job.Spec.Suspend || job.Status.StartTime != "" {
		return false
	}
	return req.annotatedClass() != before.annotatedClass() || before.Template.Owner.Labels[kueueQueueLabel] == ""
}

// annotatedClass returns the class that a workload names in its template or its own metadata.
func (r *Request) annotatedClass() string {
	return cmp.Or(r.Pod.Metadata.Annotations[policy.ClassAnnotation], r.Template.Owner.Annotations[policy.ClassAnnotation])
}

func (r *Request) isDaemonSetTemplate() bool {
	return r.Template != nil && r.Template.Owner.GroupKind == daemonSetKind
}

// injectsDaemonSet reports whether the template of a DaemonSet gets its classes. A default or a
// release's class alone never changes it, because that would remove running node agents. A stored
// DaemonSet, which has a UID, is evaluated as it is.
func (p *podReview) injectsDaemonSet() bool {
	req := p.request
	return p.injects && (req.writesTemplate || req.Template.Owner.UID == "") && slices.Contains(p.classes, req.annotatedClass())
}

// forTemplate keeps the parts of an injection that decide which nodes are eligible. The Pods get the
// rest, including the tolerations that the API server and the DaemonSet controller also set.
func forTemplate(injection *affinityclass.Injection) *affinityclass.Injection {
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
