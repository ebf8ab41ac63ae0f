package review

import (
	"fmt"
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
