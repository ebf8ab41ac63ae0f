package review

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file checks a Pod against its tenant's fence: the union of the AffinityClasses that the
// tenant may use.

// mirrorField is the annotation that marks a mirror Pod. The kubelet never checks a mirror Pod's
// constraints (see its HandlePodAdditions), so such a Pod can occupy any node for as long as a
// finalizer keeps it.
const mirrorField = "metadata.annotations[" + lineage.AnnotationMirrorPod + "]"

// classField is the annotation in which a Pod names its class.
const classField = "metadata.annotations[" + policy.ClassAnnotation + "]"

// checkFence returns a violation if the Pod could run outside the classes that its tenant allows.
func (p *podReview) checkFence(classes, escaped []*affinityclass.Class) []affinityclass.Violation {
	if !p.tenancy.Restricted {
		return nil
	}
	if _, mirror := p.request.Pod.Metadata.Annotations[lineage.AnnotationMirrorPod]; mirror {
		return []affinityclass.Violation{{Fence: true, Field: mirrorField, Message: "the kubelet does not check a mirror Pod's node constraints"}}
	}
	if name := p.unlistedClass(); name != "" {
		allowed := `"` + strings.Join(p.tenancy.Allowed, `", "`) + `"`
		return []affinityclass.Violation{{Fence: true, Field: classField, Message: fmt.Sprintf("its class %q is not one of the allowed classes: %s", quoted(name), allowed)}}
	}
	if v, outside := p.leavesFence(classes, escaped); outside {
		return []affinityclass.Violation{v}
	}
	return nil
}

// unlistedClass returns a class that an annotation names and the allow-list lacks, or "".
func (p *podReview) unlistedClass() string {
	for _, name := range p.forbidden {
		if !p.tenancy.Allows(name) {
			return name
		}
	}
	return ""
}

// leavesFence returns a violation if the Pod's constraints match a node outside the fence. A Pod
// that satisfies an allowed class is inside the fence without further proof.
func (p *podReview) leavesFence(classes, escaped []*affinityclass.Class) (affinityclass.Violation, bool) {
	for _, class := range classes {
		if p.tenancy.Allows(class.Name()) && len(p.former) == 0 && !slices.Contains(escaped, class) {
			return affinityclass.Violation{}, false
		}
	}
	return p.constraints.Leaves(&p.tenancy.Fence)
}

// fenceBroken is the denial for a fence violation. It also lists any class violations.
func (p *podReview) fenceBroken(outside, broken []affinityclass.Violation, classes []*affinityclass.Class, policies *policy.Snapshot) Verdict {
	d := &denial{kind: Denied, reason: FenceBroken, code: http.StatusForbidden}
	switch {
	case p.tenancy.Missing:
		d.problem = "the namespace's Tenant or one of its parents does not exist, so no AffinityClass is allowed"
		d.fix = "ask the platform admin to restore the Tenant"
	case p.tenancy.RestrictedByNamespace && len(p.tenancy.Allowed) == 0:
		d.problem = "its namespace allows no AffinityClass, so no Pod can run"
		d.fix = "ask the platform admin to allow one in annotation " + policy.AllowedClassesAnnotation
	case p.tenancy.RestrictedByNamespace:
		d.problem = "it could run outside the AffinityClasses that its namespace allows: " + outside[0].Message
		d.fix = p.fenceAdvice(append(slices.Clone(outside), broken...), policies)
	case len(p.tenancy.Allowed) == 0:
		d.problem = "its tenant allows no AffinityClass, so no Pod can run"
		d.fix = "ask the tenant's admin to allow one"
	default:
		d.problem = "it could run outside its tenant's AffinityClasses: " + outside[0].Message
		d.fix = p.fenceAdvice(append(slices.Clone(outside), broken...), policies)
	}
	if len(broken) > 0 {
		d.problem += "; " + describeViolations(broken)
		if !slices.ContainsFunc(p.classes, func(name string) bool { return !p.tenancy.Allows(name) }) {
			if len(p.sources) == 0 && !p.injectionIsOn(policies) {
				d.problem += "; its chart does not apply the class"
			}
			p.explainInjection(d, classes, policies)
		}
	}
	return p.denyViolations(d, append(outside, broken...))
}

// fenceAdvice returns the fix for a fence violation. It distinguishes an application that names no
// class, one that names a forbidden class, and a chart that does not apply its class.
func (p *podReview) fenceAdvice(broken []affinityclass.Violation, policies *policy.Snapshot) string {
	if broken[0].Field == mirrorField {
		return "remove " + mirrorField + ", which only nodes may set"
	}
	for _, name := range p.classes {
		if source := p.sources[name]; !p.tenancy.Allows(name) && source != "" {
			return fmt.Sprintf("name one of them in %s instead of %q", source, name)
		}
		if !p.tenancy.Allows(name) {
			return fmt.Sprintf("name one of them on the application instead of %q", name)
		}
	}
	if len(p.classes) > 0 {
		return p.whereToSet(broken)
	}
	return p.suggestClass(policies)
}

// suggestClass returns the annotation or selector that puts a Pod without a class inside the fence.
func (p *podReview) suggestClass(policies *policy.Snapshot) string {
	allowed := existingClasses(policies, p.tenancy.Allowed)
	if len(allowed) == 0 {
		return "ask the platform admin to create one of them"
	}
	class := allowed[0]
	for _, each := range slices.Backward(allowed) {
		if each.Name() == p.tenancy.Default {
			class = each
			break
		}
		if !each.HasTerms() {
			class = each
		}
	}
	selector := "set " + class.String() + " in " + p.placeOf(affinityclass.NodeSelectorField)
	if class.HasTerms() {
		selector = "require " + class.String() + " in " + p.placeOf(affinityclass.NodeAffinityField)
	}
	switch {
	case p.injectionIsOn(policies):
		target := "the Pod"
		if owners := p.topLevelOwners(); len(owners) > 0 {
			target = owners[0].Kind + " " + owners[0].Name
		}
		return fmt.Sprintf("annotate %s with %s=%s, or %s", target, policy.ClassAnnotation, class.Name(), selector)
	case len(branches(p.outcome)) > 0:
		return fmt.Sprintf("set affinityClass: %s on the application, or %s", class.Name(), selector)
	}
	return selector
}
