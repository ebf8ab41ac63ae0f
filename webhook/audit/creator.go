package audit

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// controls gives the kind that controls the Pods of a request: of a Deployment or a CronJob
// that is what it makes. Nil where none does.
func controls(request *review.Request) *schema.GroupKind {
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

// controller is a kind in a report: a Pod that nothing controls has none.
func controller(kind *schema.GroupKind) string {
	if kind == nil {
		return ""
	}
	return kind.String()
}

// spared finds the exemption that lets the Pods of a running workload through. Who creates them
// follows from a built-in kind. Of others it is taken to be whom the exemption names, if that
// says by ownerKind or podSelector which Pods it is for.
func (d *Evaluator) spared(request *review.Request, labels map[string]string) (found *affinityclass.Exemption, follows bool) {
	creation := affinityclass.Creation{Namespace: request.Namespace, Controller: controls(request), Labels: labels}
	var accounts []string
	if creation.Controller != nil {
		accounts = review.Creators(*creation.Controller)
	}
	follows = accounts != nil
	for _, exemption := range d.state.Policy().Exemptions() {
		spec, possible := exemption.Spec(), accounts
		if !follows && (spec.OwnerKind != nil || spec.PodSelector != nil) {
			possible = exemption.Usernames()
		}
		covers := func(account string) bool {
			creation.Username = someone(account)
			_, counts := d.state.Policy().Exempt(creation, d.options.Now)
			return counts && exemption.Covers(creation, d.options.Now)
		}
		if len(request.Pod.Spec.SchedulingGates) == 0 && slices.ContainsFunc(possible, covers) {
			return exemption, follows
		}
	}
	return nil, follows
}

// running is the verdict on what runs, or is to replace it, where it would be refused but for an
// exemption; false where that depends on who creates it, which is not known.
func (d *Evaluator) running(request *review.Request, v review.Verdict) (review.Verdict, bool) {
	breaks := []review.Reason{review.ContractBroken, review.FenceBroken, review.ClassesConflict}
	if !d.options.Running || !slices.Contains(breaks, v.Reason) {
		return v, false
	}
	exemption, follows := d.spared(request, v.Facts.Labels)
	if exemption == nil {
		return v, follows
	}
	v.Kind, v.Reason, v.Code, v.Message, v.Violations, v.Causes = review.Allowed, review.Exempt, 0, "", nil, nil
	v.Facts.Exempt = exemption.Name() + ": " + exemption.Reason()
	return v, true
}

// ExemptionsOf are those that name an account of a namespace: once that is governed, it is exempt
// nowhere.
func ExemptionsOf(known *policy.Snapshot, namespace string) (names []string) {
	for _, exemption := range known.Exemptions() {
		if slices.ContainsFunc(exemption.Usernames(), func(account string) bool { return strings.HasPrefix(account, "system:serviceaccount:"+namespace+":") }) {
			names = append(names, exemption.Name())
		}
	}
	return names
}
