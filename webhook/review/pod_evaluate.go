package review

import (
	"fmt"
	"net/http"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// podReview is a Pod under review, with what a walk found: the outcome, and the names
// of the classes that govern the Pod.
type podReview struct {
	request *Request
	options *Options
	binary  binaryaffinity.Parsed      // what the Pod asks of its neighbours
	invalid field.ErrorList            // why that cannot be read; paths are those of a Pod
	outcome lineage.Outcome            // nil when a class was given and no walk was made
	classes []string                   // distinct, in the order of the releases
	former  map[string][]string        // classes that a release had until its change is done, by the new one
	action  v1alpha1.EnforcementAction // in force, once the classes are known
	tenancy *policy.Tenancy            // of the namespace, once policies are known
	asked   affinityclass.Asked        // about its nodes
	// unexempt is the exemption that would cover the Pod if it had no scheduling gates.
	unexempt *affinityclass.Exemption
	// assumed is set when outcome is one possible lineage of a Pod whose owner is unresolved.
	assumed bool
}

// judge turns it into a verdict by classes and tenants as these policies
// have them. A chain that could not be followed is denied before any is asked.
func (p *podReview) judge(policies *policy.Snapshot) Verdict {
	if v, ok := p.unfollowed(); ok {
		return v
	}
	if p.awaited() {
		return p.classAwaited(policies)
	}
	p.tenancy, p.asked = &policy.Tenancy{}, affinityclass.Ask(p.request.Pod.Spec.Constraints)
	if p.options.Class == "" {
		p.tenancy = policies.Tenancy(p.request.Namespace)
	}
	compiled := make([]*affinityclass.Class, 0, 1)
	for _, name := range p.classes {
		if why := policy.MalformedName(name); why != "" {
			return p.classMalformed(name, why)
		}
		class, err := policies.Class(name)
		if err != nil {
			return p.deny(noClass(&classRef{class: name}, err))
		}
		compiled = append(compiled, class)
	}
	return p.hold(compiled, policies)
}

// unfollowed is the verdict on a Pod whose chain could not be followed.
func (p *podReview) unfollowed() (Verdict, bool) {
	switch outcome := p.outcome.(type) {
	case lineage.Unknown:
		return p.ownerUnread(outcome), true
	case lineage.Broken:
		return p.deny(ownerBroken(outcome, http.StatusConflict, "recreate it under an owner that exists, or without the owner reference")), true
	}
	return Verdict{}, false
}

// hold holds the Pod to its tenant's fence and to every class: where releases are
// ambiguous, no class among them may be escaped.
func (p *podReview) hold(classes []*affinityclass.Class, policies *policy.Snapshot) Verdict {
	broken, escaped, reason := p.contract(classes, policies)
	outside := p.fence(classes, escaped)
	if len(broken) == 0 && len(outside) == 0 {
		if len(classes) > 0 { // else nothing could have been broken
			p.action = p.strictest(classes)
		}
		return p.kept(reason)
	}
	p.action = p.strictest(escaped) // a stricter class that is kept makes nothing worse
	if len(outside) > 0 {
		p.action = p.request.Mode.Milder(v1alpha1.Deny) // no class softens the fence
	}
	if exemption, ok := p.exemption(policies); ok {
		if !p.request.gated() {
			return p.exempt(exemption, append(outside, broken...))
		}
		p.unexempt = exemption
	}
	switch {
	case len(outside) > 0:
		return p.soften(p.fenceBroken(outside, broken))
	case contradictory(classes):
		return p.soften(p.classesConflict(classes, broken))
	default:
		return p.soften(p.contractBroken(broken))
	}
}

// contract gives what the Pod breaks, of which classes, and why it passes if it
// breaks nothing.
func (p *podReview) contract(classes []*affinityclass.Class, policies *policy.Snapshot) (broken []affinityclass.Violation, escaped []*affinityclass.Class, reason Reason) {
	reason = ContractKept
	for _, class := range classes {
		found := p.asked.Breaks(class)
		if len(found) == 0 {
			continue
		}
		if p.keepsFormer(class, policies) {
			reason = ClassChanging
			continue
		}
		broken, escaped = append(broken, found...), append(escaped, class)
	}
	return broken, escaped, reason
}

// keepsFormer says whether the Pod is one of a release whose change of class is not
// done: what the label says runs ahead of what is rendered.
func (p *podReview) keepsFormer(class *affinityclass.Class, policies *policy.Snapshot) bool {
	return slices.ContainsFunc(p.former[class.Name()], func(name string) bool {
		if name == policy.NoneBefore {
			return true
		}
		former, err := policies.Class(name)
		return err == nil && len(p.asked.Breaks(former)) == 0
	})
}

// kept is the verdict on a Pod that breaks nothing.
func (p *podReview) kept(reason Reason) Verdict {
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

// strictest is what a broken contract means: the action of the strictest class,
// or the namespace's mode if that is milder.
func (p *podReview) strictest(classes []*affinityclass.Class) v1alpha1.EnforcementAction {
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

func (p *podReview) classMalformed(name, why string) Verdict {
	return p.deny(&denial{
		kind: Denied, reason: ClassMalformed, code: http.StatusBadRequest, cause: CauseClass,
		what: fmt.Sprintf("its release names %q, which is not the name of an AffinityClass: %s", quoted(name), why),
		todo: nameAnother + " on the application",
	})
}

// policyUnread is that of a Pod.
func (p *podReview) policyUnread(err error) Verdict {
	d := &denial{reason: ClassUnreadable, cause: CauseClass, what: unreadOf(err, "its AffinityClass or Tenant")}
	return p.deny(d.unread(err, tryAgain, ClassForbidden))
}
