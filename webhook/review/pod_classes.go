package review

import (
	"errors"
	"net/http"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// classNames lists the classes of the releases that a walk reached, and those that
// a release had before and whose Pods may still come.
func classNames(outcome lineage.Outcome) (names []string, former map[string][]string) {
	for _, branch := range branches(outcome) {
		release, name := topmostClass(branch)
		if release == nil || name == "" {
			continue
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		for _, each := range branch.Releases() {
			for _, behind := range trailing(each, name) {
				if former == nil {
					former = map[string][]string{}
				}
				if !slices.Contains(former[name], behind) { // each costs a proof
					former[name] = append(former[name], behind)
				}
			}
		}
	}
	return names, former
}

// trailing are the classes of which what a release has deployed may still be, while its
// application is of this one. A parent is ready before its parts have followed.
func trailing(release *lineage.Object, class string) []string {
	var behind []string
	derived := policy.ReadDerived(release.Labels, release.Annotations)
	untold := derived.Source == policy.Parent || derived.Source != "" && policy.OfRelease(release).Class == class
	if untold && derived.Class != class && policy.MalformedName(derived.Class) == "" {
		behind = append(behind, derived.Class) // it has not been derived yet
	}
	if !release.Release.Settled() {
		behind = append(behind, derived.Previous...)
	}
	return behind
}

// classesAsked are all classes that a verdict may rest on.
func (p *podReview) classesAsked() []string {
	asked := slices.Clone(p.classes)
	for _, former := range p.former {
		for _, name := range former {
			if name != policy.NoneBefore && !slices.Contains(asked, name) {
				asked = append(asked, name)
			}
		}
	}
	return asked
}

func branches(outcome lineage.Outcome) []lineage.Resolved {
	switch outcome := outcome.(type) {
	case lineage.Resolved:
		return []lineage.Resolved{outcome}
	case lineage.Ambiguous:
		return outcome.Branches
	default:
		return nil
	}
}

// topmostClass is the topmost release of the chain that names a class, and that
// class: a child release inherits its parent's. It is empty where that release may name
// one, and nobody can tell yet.
func topmostClass(resolved lineage.Resolved) (*lineage.Object, string) {
	for _, release := range slices.Backward(resolved.Releases()) {
		if derived := policy.OfRelease(release); derived.Class != "" || derived.Awaited() {
			return release, derived.Class
		}
	}
	return nil, ""
}

// awaited says whether the Pod is of a release whose class is not known yet.
func (p *podReview) awaited() bool {
	return slices.ContainsFunc(branches(p.outcome), func(branch lineage.Resolved) bool {
		release, name := topmostClass(branch)
		return release != nil && name == ""
	})
}

// classAwaited answers for such a Pod. One that an exemption lets out of any class is let in.
func (p *podReview) classAwaited(policies *policy.Snapshot) Verdict {
	p.classes = slices.DeleteFunc(p.classes, func(name string) bool { // of its other releases: a verdict that admits names none that is made up
		_, err := policies.Class(name)
		return errors.Is(err, policy.ErrClassNotFound)
	})
	if exemption, ok := p.exemption(policies); ok && !p.request.gated() {
		return p.exempt(exemption, nil)
	}
	p.action = p.request.Mode.Milder(v1alpha1.Deny)
	v := p.deny(&denial{kind: Unknown, reason: ClassAwaited, code: http.StatusServiceUnavailable,
		what: "the AffinityClass of its release is not known yet, since something that the release takes its values from did not exist",
		todo: "see that all of its spec.valuesFrom exists, or name the class in its " + valuesField})
	if !enforces(p.request.Mode) {
		return v // Reviewer.tolerate turns it into a warning
	}
	return p.soften(v)
}
