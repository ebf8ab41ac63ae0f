package review

import (
	"errors"
	"net/http"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// classNames returns the classes of the releases that an owner walk reached. It also returns, for
// each class, the previous classes that Pods may still use while a class change is rolled out.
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
			for _, behind := range previousClasses(each, name) {
				if former == nil {
					former = map[string][]string{}
				}
				if !slices.Contains(former[name], behind) { // each entry costs a subset check
					former[name] = append(former[name], behind)
				}
			}
		}
	}
	return names, former
}

// previousClasses returns the classes that a release's workloads may still use although its
// application now has the given class. A parent release becomes ready before its children follow.
func previousClasses(release *lineage.Object, class string) []string {
	var behind []string
	derived := policy.ReadDerived(release.Labels, release.Annotations)
	untold := derived.Source == policy.Parent || derived.Source != "" && policy.OfRelease(release).Class == class
	if untold && derived.Class != class && policy.MalformedName(derived.Class) == "" {
		behind = append(behind, derived.Class) // the new class has not been derived yet
	}
	if !release.Release.Settled() {
		behind = append(behind, derived.Previous...)
	}
	return behind
}

// neededClasses returns every class that the verdict may depend on.
func (p *podReview) neededClasses() []string {
	asked := slices.Clone(p.classes)
	if p.record != nil {
		asked = append(asked, p.record.Classes...)
	}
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

// topmostClass returns the topmost release of the chain that names a class, and that class. Child
// releases inherit it. The name is empty if the release's class is not known yet.
func topmostClass(resolved lineage.Resolved) (*lineage.Object, string) {
	for _, release := range slices.Backward(resolved.Releases()) {
		if derived := policy.OfRelease(release); derived.Class != "" || derived.Awaited() {
			return release, derived.Class
		}
	}
	return nil, ""
}

// awaited reports whether the Pod belongs to a release whose class is not known yet.
func (p *podReview) awaited() bool {
	return slices.ContainsFunc(branches(p.outcome), func(branch lineage.Resolved) bool {
		release, name := topmostClass(branch)
		return release != nil && name == ""
	})
}

// classAwaited is the verdict for a Pod whose class is not known yet. An exempt Pod is admitted.
func (p *podReview) classAwaited(policies *policy.Snapshot) Verdict {
	p.classes = slices.DeleteFunc(slices.Clone(p.classes), func(name string) bool { // an admitting verdict must not name classes that do not exist
		_, err := policies.Class(name)
		return errors.Is(err, policy.ErrClassNotFound)
	})
	if exemption, ok := p.findExemption(policies); ok && !p.request.gated() {
		return p.exempt(exemption, nil)
	}
	p.action = p.request.Mode.Milder(v1alpha1.Deny)
	v := p.deny(&denial{kind: Unknown, reason: ClassAwaited, code: http.StatusServiceUnavailable,
		problem: "the AffinityClass of its release is not known yet, because an object in the release's spec.valuesFrom did not exist",
		fixes:   byUser("create that object, or name the class in the release's " + valuesField)})
	if !enforces(p.request.Mode) {
		return v // Reviewer.tolerate turns it into a warning
	}
	return p.applyAction(v)
}
