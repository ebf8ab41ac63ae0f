package review

import (
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// afterGates ends a refusal of a Pod whose last scheduling gate goes.
const afterGates = "; it is judged now that its last scheduling gate goes, and no AffinityExemption counts then"

// exemption covers Pods by who creates them. A template has no creator yet, and of a
// Pod that exists nobody can tell who made it: neither whoever updates it nor anything
// that it bears is evidence of that.
func (p *podReview) exemption(policies *policy.Snapshot) (*affinityclass.Exemption, bool) {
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
		derived = p.labels()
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

// exempt is the verdict on a Pod that an exemption lets through as it is created.
func (p *podReview) exempt(exemption *affinityclass.Exemption, broken []affinityclass.Violation) Verdict {
	v := p.verdict(Allowed, Exempt)
	v.Violations = broken
	v.Facts.Exempt = exemption.Name() + ": " + exemption.Reason()
	return v
}

// unexemptText warns whoever creates a Pod with gates and is exempt: it has to pass
// once more, and by itself.
func (p *podReview) unexemptText() string {
	return fmt.Sprintf("AffinityExemption %q covers no Pod with scheduling gates: when the last one goes it is judged as if there were none", p.unexempt.Name())
}

// manager creates all Pods of built-in workloads where it has no accounts for its controllers
// (kube-controller-manager without --use-service-account-credentials).
const manager = "system:kube-controller-manager"

// Creators are the accounts of which one creates the Pods that such an object controls; none
// where that does not follow from its kind.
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
	return []string{"system:serviceaccount:kube-system:" + name, manager}
}
