package review

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/lineage"
)

// mirrorField lets a Pod take the room of whatever node it names, for as long as a finalizer keeps
// it. Source: HandlePodAdditions of the kubelet, which fails any other Pod that does not match.
const mirrorField = "metadata.annotations[" + lineage.AnnotationMirrorPod + "]"

// nodeNameField has a Pod take the room of whatever node it names until the kubelet has it stored as
// failed. A Pod as large as etcd allows has no place for that.
const nodeNameField = "spec.nodeName"

// fence says how the Pod may leave its tenant's classes.
func (p *podReview) fence(classes, escaped []*affinityclass.Class) []affinityclass.Violation {
	if !p.tenancy.Restricted {
		return nil
	}
	if _, mirror := p.request.Pod.Metadata.Annotations[lineage.AnnotationMirrorPod]; mirror {
		return []affinityclass.Violation{{Fence: true, Field: mirrorField, Message: "no kubelet holds a mirror Pod to its constraints"}}
	}
	if v, outside := p.leaves(classes, escaped); outside {
		return []affinityclass.Violation{v}
	}
	if p.request.Pod.Spec.NodeName != "" && !p.request.Stored {
		return []affinityclass.Violation{{Fence: true, Field: nodeNameField, Message: nodeNameField + " puts it on a node whatever its constraints say"}}
	}
	return nil
}

// leaves says how its constraints allow a node outside. A Pod that keeps a class which the tenant
// may use stays inside their union, so nothing needs proof.
func (p *podReview) leaves(classes, escaped []*affinityclass.Class) (affinityclass.Violation, bool) {
	for _, class := range classes {
		if p.tenancy.Allows(class.Name()) && len(p.former) == 0 && !slices.Contains(escaped, class) {
			return affinityclass.Violation{}, false
		}
	}
	return p.asked.Leaves(&p.tenancy.Fence)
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
	switch broken[0].Field {
	case mirrorField:
		return "leave out " + mirrorField + ", which is for nodes to write"
	case nodeNameField:
		return "leave it out, and ask for the node by the label " + corev1.LabelHostname + " in spec.nodeSelector"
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
