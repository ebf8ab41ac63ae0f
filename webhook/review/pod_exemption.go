package review

import (
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file finds the AffinityExemption that exempts a Pod from its AffinityClass.

// findExemption returns the exemption that covers the Pod, or the Pods of a template. Exemptions match
// the Pod's creator. Kubernetes does not record who created an existing Pod, so a Pod is not exempt
// when its last scheduling gate is removed, and neither is a template that has gates.
func (p *podReview) findExemption(policies *policy.Snapshot) (*affinityclass.Exemption, bool) {
	req := p.request
	if req.ready != nil || req.Template != nil && len(req.Pod.Spec.SchedulingGates) > 0 {
		return nil, false
	}
	creation, creators := req.creation(), []string{req.Creator.Username}
	if req.Template != nil && req.Maker == nil {
		creation.Controller = new(podController(req.Template.Owner.GroupKind))
		// Only the controller creates the Pods of a built-in workload, not the user who applies it.
		if known := Creators(*creation.Controller); known != nil && !slices.Contains(known, req.Creator.Username) {
			creators = known
		}
	}
	creation.Labels = p.exemptionLabels()
	for _, creation.Username = range creators {
		if exemption, ok := policies.Exempt(creation, req.Now); ok {
			if p.assumed && selectsBy(exemption.Spec().PodSelector, p.derivedKeys()) {
				return nil, false // whether it covers the Pod depends on the owner, which is not known
			}
			return exemption, true
		}
	}
	return nil, false
}

// podController returns the kind of the direct controller of a workload's Pods.
func podController(workload schema.GroupKind) schema.GroupKind {
	switch workload {
	case schema.GroupKind{Group: "apps", Kind: "Deployment"}:
		workload.Kind = "ReplicaSet"
	case schema.GroupKind{Group: "batch", Kind: "CronJob"}:
		workload.Kind = "Job"
	}
	return workload
}

// selectsBy reports whether a selector refers to any of the label keys.
func selectsBy(selector *v1alpha1.PodSelector, keys []string) bool {
	return selector != nil && slices.ContainsFunc(keys, func(key string) bool {
		_, ok := selector.MatchLabels[key]
		return ok || slices.ContainsFunc(selector.MatchExpressions, func(e v1alpha1.PodSelectorRequirement) bool { return e.Key == key })
	})
}

// derivedKeys returns the keys of the Pod labels whose values come from the lineage.
func (p *podReview) derivedKeys() []string {
	if p.options.ExternalApplicationLabels {
		return ClassLabels()
	}
	return append(ClassLabels(), ApplicationLabels()...)
}

// exemptionLabels returns the labels that an exemption's podSelector is matched against. A Pod
// keeps the labels that its controller gave it, so the class and application labels may be forged.
// They are replaced here by the values that the lineage gives.
func (p *podReview) exemptionLabels() map[string]string {
	labels, derived := map[string]string{}, p.derivedLabels()
	if p.sources[derived[policy.ClassLabel]] != "" {
		delete(derived, policy.ClassLabel) // an annotation is only a request
	}
	maps.Copy(labels, p.request.Pod.Metadata.Labels)
	for _, key := range p.derivedKeys() {
		delete(labels, key)
		if value, ok := derived[key]; ok {
			labels[key] = value
		}
	}
	return labels
}

// exempt is the verdict for a new Pod that an exemption covers.
func (p *podReview) exempt(exemption *affinityclass.Exemption, broken []affinityclass.Violation) Verdict {
	v := p.verdict(Allowed, Exempt)
	v.Facts.Classes = p.permittedNames()
	v.Violations = broken
	v.Facts.Exempt = exemption.Name() + ": " + exemption.Reason()
	return v
}

// gatedExemptionWarning explains that the Pod is evaluated again, without the exemption, when its
// last scheduling gate is removed.
func (p *podReview) gatedExemptionWarning() string {
	return fmt.Sprintf("AffinityExemption %q does not cover Pods with scheduling gates: when the last gate is removed, the Pod is evaluated without the exemption", p.unexempt.Name())
}

// controllerManagerUser creates the Pods of all built-in workloads if kube-controller-manager runs
// without --use-service-account-credentials.
const controllerManagerUser = "system:kube-controller-manager"

// Creators returns the users that may create the Pods of a built-in controller kind. It returns nil
// for other kinds.
func Creators(controller schema.GroupKind) []string {
	name := map[schema.GroupKind]string{
		{Group: "apps", Kind: "ReplicaSet"}:  "replicaset-controller",
		{Group: "apps", Kind: "StatefulSet"}: "statefulset-controller",
		{Group: "apps", Kind: "DaemonSet"}:   "daemon-set-controller",
		{Group: "batch", Kind: "Job"}:        "job-controller",
		{Kind: "ReplicationController"}:      "replication-controller",
	}[controller]
	if name == "" {
		return nil
	}
	return []string{"system:serviceaccount:kube-system:" + name, controllerManagerUser}
}
