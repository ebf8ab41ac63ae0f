package review

import (
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file finds the AffinityExemption that exempts a Pod from its AffinityClass.

// afterGates is appended to a denial of the update that removes the last scheduling gate.
const afterGates = "; the Pod is evaluated because its last scheduling gate is being removed, and AffinityExemptions do not apply at that point"

// findExemption returns the exemption that covers the Pod. Exemptions match the Pod's creator. A
// template has no creator yet, and Kubernetes does not record who created an existing Pod, so
// neither is exempt.
func (p *podReview) findExemption(policies *policy.Snapshot) (*affinityclass.Exemption, bool) {
	if p.request.Template != nil && p.request.Maker == nil || p.request.ready != nil {
		return nil, false
	}
	creation := p.request.creation()
	creation.Labels = p.exemptionLabels()
	return policies.Exempt(creation, p.request.Now)
}

// exemptionLabels returns the labels that an exemption's podSelector is matched against. A Pod
// keeps the labels that its controller gave it, so the class and application labels may be forged.
// They are replaced here by the values that the lineage gives.
func (p *podReview) exemptionLabels() map[string]string {
	keys, derived := ClassLabels(), map[string]string(nil)
	if !p.options.ExternalApplicationLabels {
		keys = append(keys, ApplicationLabels()...)
	}
	if !p.assumed {
		derived = p.derivedLabels()
	}
	labels := map[string]string{}
	maps.Copy(labels, p.request.Pod.Metadata.Labels)
	for _, key := range keys {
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
