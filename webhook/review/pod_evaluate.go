package review

import (
	"net/http"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// podReview holds the state of one Pod's evaluation: the request, the result of the owner walk, and
// the classes that apply.
type podReview struct {
	request     *Request
	options     *Options
	binary      binaryaffinity.Parsed      // the parsed binary-affinity annotation
	invalid     field.ErrorList            // errors in that annotation, with paths relative to the Pod
	outcome     lineage.Outcome            // nil if Options.Class is set and no walk was made
	record      *affinityclass.Injection   // the Pod's record of an injection, which its author may have written
	requested   podClasses                 // the classes that the Pod and its owners name
	resolution                             // the requested classes until resolve has been called
	action      v1alpha1.EnforcementAction // the effective action, once the classes are known
	constraints affinityclass.Asked        // the Pod's node constraints
	// unexempt is the exemption that would cover the Pod if it had no scheduling gates.
	unexempt *affinityclass.Exemption
	// assumed is set when outcome is one possible lineage of a Pod whose owner is unresolved.
	assumed bool
	// simulated is the result of simulateInjection.
	simulated injectionPlan
	// node returns the named node, or nil if it does not exist.
	node func(name string) (*corev1.Node, error)
	// deployers lists the releases that the Pod may belong to, if its owner is unresolved.
	deployers func() ([]*lineage.Object, error)
	// boundVolumes reads the volumes of the Pod's claims. It is nil if the Pod has none.
	boundVolumes func() (volumes []*corev1.PersistentVolume, known bool)
	// verdictOnly is set if nobody reads the message, so that no fix is searched for.
	verdictOnly bool
	// unconfirmed is set if a denial is evaluated again with live data, so that it needs no fix yet.
	unconfirmed bool
	// cachedPolicies is set while a denial is confirmed. The live policy has only the classes that the
	// verdict needs, which are too few to suggest one.
	cachedPolicies *policy.Snapshot
}

// evaluate returns the verdict under the given classes and tenants. An unresolved owner is denied
// first.
func (p *podReview) evaluate(policies *policy.Snapshot) Verdict {
	p.resolve(policies)
	p.simulateInjection(policies)
	if v, ok := p.denyUnresolved(); ok {
		return v
	}
	if p.awaited() {
		return p.classAwaited(policies)
	}
	if p.unusable.malformed() || p.classErr != nil {
		return p.classUnusable(policies)
	}
	p.constraints = affinityclass.Ask(p.request.Pod.Spec.Constraints)
	return p.checkConstraints(p.compiled, policies)
}

// denyUnresolved returns the denial for a Pod whose owner is unreadable or missing.
func (p *podReview) denyUnresolved() (Verdict, bool) {
	switch outcome := p.outcome.(type) {
	case lineage.Unknown:
		return p.ownerUnread(outcome), true
	case lineage.Broken:
		return p.deny(ownerBroken(outcome, http.StatusConflict, "recreate it under an owner that exists, or without the owner reference")), true
	}
	return Verdict{}, false
}

// checkConstraints checks the Pod against its namespace's fence, the exclusive classes and its own
// classes. A Pod that belongs to several releases must satisfy all of their classes.
func (p *podReview) checkConstraints(classes []*affinityclass.Class, policies *policy.Snapshot) Verdict {
	broken, escaped, reason := p.checkClasses(classes, policies)
	outside := p.checkFence(classes, escaped)
	intrusions := append(p.checkEntitlement(escaped), p.checkExclusive(policies, p.request.Pod.Spec.Tolerations)...)
	misplaced := p.checkPinnedNode(policies, len(broken)+len(outside)+len(intrusions) == 0)
	if len(broken)+len(outside)+len(intrusions) == 0 && misplaced == nil {
		if len(classes) > 0 { // without a class, no action applies
			p.action = p.effectiveAction(classes)
		}
		v := p.satisfied(reason)
		if reason == ContractKept {
			v.Warnings = p.missingTolerationWarnings(classes)
		}
		return v
	}
	p.action = p.effectiveAction(escaped) // only the violated classes set the action
	if misplaced != nil {
		p.action = p.effectiveAction(slices.Concat(escaped, misplaced.classes))
	}
	if misplaced != nil && misplaced.fenced || len(outside)+len(intrusions) > 0 {
		p.action = p.fenceAction()
	}
	if misplaced != nil { // the other violations would reveal facts about the node
		broken, outside, intrusions = nil, []affinityclass.Violation{misplaced.violation}, nil
	}
	if exemption, ok := p.findExemption(policies); ok {
		if !p.request.gated() {
			return p.exempt(exemption, slices.Concat(outside, intrusions, broken))
		}
		p.unexempt = exemption
	}
	switch {
	case misplaced != nil:
		return p.pinnedVerdict(misplaced, policies)
	case len(outside) > 0 && (len(intrusions) == 0 || intrusions[0].Field != classField): // a reserved class was not injected
		return p.violated(FenceBroken, append(outside, broken...), policies, (*adviser).explain)
	case len(intrusions) > 0:
		return p.violated(ClassReserved, intrusions, policies, (*adviser).explain)
	case contradictory(classes):
		return p.violated(ClassesConflict, broken, policies, (*adviser).explain)
	default:
		return p.violated(ContractBroken, broken, policies, (*adviser).explain)
	}
}

// fenceAction returns the action for leaving the fence or reaching reserved nodes. A class's action
// does not relax either.
func (p *podReview) fenceAction() v1alpha1.EnforcementAction {
	return p.request.Mode.Milder(v1alpha1.Deny)
}

// checkClasses returns the Pod's violations, the classes that it violates, and the reason to report
// if there are none.
func (p *podReview) checkClasses(classes []*affinityclass.Class, policies *policy.Snapshot) (broken []affinityclass.Violation, escaped []*affinityclass.Class, reason Reason) {
	reason = ContractKept
	for _, class := range classes {
		found := p.constraints.Breaks(class)
		if len(found) == 0 {
			continue
		}
		if p.satisfiesPrevious(class, policies) {
			reason = ClassChanging
			continue
		}
		broken, escaped = append(broken, found...), append(escaped, class)
	}
	return broken, escaped, reason
}

// satisfiesPrevious reports whether the Pod satisfies a previous class of a release whose class
// change is not finished. The release's label changes before its chart is rendered again.
func (p *podReview) satisfiesPrevious(class *affinityclass.Class, policies *policy.Snapshot) bool {
	return slices.ContainsFunc(p.former[class.Name()], func(name string) bool {
		if name == policy.NoneBefore {
			return true
		}
		former, err := policies.Class(name)
		return err == nil && len(p.constraints.Breaks(former)) == 0
	})
}

// satisfied is the verdict for a Pod without violations.
func (p *podReview) satisfied(reason Reason) Verdict {
	switch {
	case len(p.classes) > 0:
		return p.verdict(Allowed, reason)
	case p.tenancy.Restricted:
		return p.verdict(Allowed, FenceKept)
	case len(branches(p.outcome)) > 0:
		return p.verdict(NotGoverned, NoClass)
	default:
		return p.verdict(NotGoverned, NoRelease)
	}
}

// effectiveAction returns the action of the strictest class, or the namespace's mode if that is
// milder.
func (p *podReview) effectiveAction(classes []*affinityclass.Class) v1alpha1.EnforcementAction {
	action := v1alpha1.Audit
	for _, class := range classes {
		switch class.Action() {
		case v1alpha1.Deny:
			action = v1alpha1.Deny
		case v1alpha1.Warn:
			if action == v1alpha1.Audit {
				action = v1alpha1.Warn
			}
		}
	}
	return p.request.Mode.Milder(action)
}

func contradictory(classes []*affinityclass.Class) bool {
	for i, class := range classes {
		for _, other := range classes[i+1:] {
			if class.Contradicts(other) {
				return true
			}
		}
	}
	return false
}

// policyUnread is the verdict when the Pod's class or tenant could not be read.
func (p *podReview) policyUnread(err error) Verdict {
	d := &denial{reason: ClassUnreadable, cause: CauseClass, problem: unreadSubject(err, "its AffinityClass or Tenant")}
	return p.deny(d.unread(err, retry(), ClassForbidden))
}
