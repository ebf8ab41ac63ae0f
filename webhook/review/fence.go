package review

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/lineage"
)

// mirrorField lets a Pod take the room of whatever node it names, for as long as a finalizer keeps
// it. Source: HandlePodAdditions of the kubelet, which fails any other Pod that does not match.
const mirrorField = "metadata.annotations[" + lineage.AnnotationMirrorPod + "]"

// fence says how the Pod may leave its tenant's classes. A Pod that keeps a class
// which the tenant may use stays inside their union, so nothing needs proof.
func (p *podReview) fence(classes, escaped []*affinityclass.Class) []affinityclass.Violation {
	if !p.tenancy.Restricted {
		return nil
	}
	if _, mirror := p.request.Pod.Metadata.Annotations[lineage.AnnotationMirrorPod]; mirror {
		return []affinityclass.Violation{{Fence: true, Field: mirrorField, Message: "no kubelet holds a mirror Pod to its constraints"}}
	}
	for _, class := range classes {
		if p.tenancy.Allows(class.Name()) && len(p.former) == 0 && !slices.Contains(escaped, class) {
			return nil
		}
	}
	if v, outside := p.asked.Leaves(&p.tenancy.Fence); outside {
		return []affinityclass.Violation{v}
	}
	return nil
}

// fenceBroken is told before a broken contract, and with it.
func (p *podReview) fenceBroken(outside, broken []affinityclass.Violation) Verdict {
	d := &denial{kind: Denied, reason: FenceBroken, code: http.StatusForbidden}
	switch {
	case p.tenancy.Missing:
		d.what = "its namespace is a tenant's, and the Tenant, or one above it, does not exist: no AffinityClass is allowed"
		d.todo = "have the platform admin restore the Tenant"
	case len(p.tenancy.Allowed) == 0:
		d.what = "its tenant allows no AffinityClass, so no Pod"
		d.todo = "have whoever manages the tenant allow one"
	default:
		d.what = "it may leave its tenant's AffinityClasses: " + outside[0].Message
		d.todo = p.backInside(append(slices.Clone(outside), broken...))
	}
	if len(broken) > 0 {
		d.what += "; " + wants(broken)
	}
	return p.denyBroken(d, append(outside, broken...))
}

// backInside says what mends a Pod outside the fence, by who can: the application names no
// class, or one that it may not, or its chart does not hand on the one that it names.
func (p *podReview) backInside(broken []affinityclass.Violation) string {
	if broken[0].Field == mirrorField {
		return "leave out " + mirrorField + ", which is for nodes to write"
	}
	for _, name := range p.classes {
		if !p.tenancy.Allows(name) {
			return fmt.Sprintf("have the application name one of them in the place of %q", name)
		}
	}
	if len(p.classes) > 0 {
		return fmt.Sprintf("its application names AffinityClass %q, and the chart does not hand it on: %s", strings.Join(p.classes, ", "), p.whereToSet(broken))
	}
	return "have the application name one of them, or " + p.whereToSet(broken)
}
