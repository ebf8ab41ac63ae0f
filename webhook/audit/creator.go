package audit

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// controllerKind returns the kind of the direct controller of the request's Pods, or nil if they
// have none. It is ReplicaSet for a Deployment's template and Job for a CronJob's.
func controllerKind(request *review.Request) *schema.GroupKind {
	if t := request.Template; t != nil {
		kind := t.Owner.GroupKind
		switch kind {
		case schema.GroupKind{Group: "apps", Kind: "Deployment"}:
			kind.Kind = "ReplicaSet"
		case schema.GroupKind{Group: "batch", Kind: "CronJob"}:
			kind.Kind = "Job"
		}
		return &kind
	}
	for _, owner := range request.Pod.Metadata.OwnerReferences {
		if owner.Controller != nil && *owner.Controller {
			return new(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind())
		}
	}
	return nil
}

// formatKind formats a kind for a report. It returns "" for nil.
func formatKind(kind *schema.GroupKind) string {
	if kind == nil {
		return ""
	}
	return kind.String()
}

// findExemption returns the exemption that covers the Pods of a running workload, or nil.
//
// For a built-in controller the creator is known, and creatorKnown is true. For other Pods, the
// creator is assumed to be one of the exemption's users, provided that the exemption selects its
// Pods by ownerKind or podSelector.
func (e *Evaluator) findExemption(request *review.Request, labels map[string]string) (found *affinityclass.Exemption, creatorKnown bool) {
	creation := affinityclass.Creation{Namespace: request.Namespace, Controller: controllerKind(request), Labels: labels}
	var accounts []string
	if creation.Controller != nil {
		accounts = review.Creators(*creation.Controller)
	}
	creatorKnown = accounts != nil
	for _, exemption := range e.state.Policy().Exemptions() {
		spec, possible := exemption.Spec(), accounts
		if !creatorKnown && (spec.OwnerKind != nil || spec.PodSelector != nil) {
			possible = exemption.Usernames()
		}
		covers := func(account string) bool {
			creation.Username = exampleUsername(account)
			_, counts := e.state.Policy().Exempt(creation, e.options.Now)
			return counts && exemption.Covers(creation, e.options.Now)
		}
		if len(request.Pod.Spec.SchedulingGates) == 0 && slices.ContainsFunc(possible, covers) {
			return exemption, creatorKnown
		}
	}
	return nil, creatorKnown
}

// applyRunningExemption turns a violation by a running workload into Allowed if an exemption covers
// the workload. The second result reports whether the question of exemptions is settled. It is false
// if the answer depends on an unknown creator, or if the verdict is not such a violation.
func (e *Evaluator) applyRunningExemption(request *review.Request, v review.Verdict) (review.Verdict, bool) {
	violationReasons := []review.Reason{review.ContractBroken, review.FenceBroken, review.ClassesConflict}
	if !e.options.Running || !slices.Contains(violationReasons, v.Reason) {
		return v, false
	}
	exemption, creatorKnown := e.findExemption(request, v.Facts.Labels)
	if exemption == nil {
		return v, creatorKnown
	}
	v.Kind, v.Reason, v.Code, v.Message, v.Violations, v.Causes = review.Allowed, review.Exempt, 0, "", nil, nil
	v.Facts.Exempt = exemption.Name() + ": " + exemption.Reason()
	return v, true
}

// ExemptionsOf returns the names of the exemptions that list a ServiceAccount of the namespace. Once
// the namespace is governed, its ServiceAccounts are no longer exempt anywhere.
func ExemptionsOf(known *policy.Snapshot, namespace string) (names []string) {
	for _, exemption := range known.Exemptions() {
		if slices.ContainsFunc(exemption.Usernames(), func(account string) bool { return strings.HasPrefix(account, "system:serviceaccount:"+namespace+":") }) {
			names = append(names, exemption.Name())
		}
	}
	return names
}
