package review

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
)

// Weighted describes a deprecated binary-affinity value with weights that was accepted.
type Weighted struct {
	Message string // with what to write instead
	// Self is the Pod or the workload that bears it, whom to tell where there is
	// neither a release nor an owner.
	Self Owner
	// Once is what is told of once, however often it is submitted: the controller that
	// makes many Pods alike, or the generation of a workload, which is tried again
	// where it comes into conflict. Empty for what is always told of.
	Once string
}

// announce adds to a verdict what is to be said of an accepted value. What comes of
// a workload that was looked at itself is no news: its author was told.
func (p *podReview) announce(v Verdict) Verdict {
	accepted := v.Admits() || p.request.Template != nil && v.Reason != BinaryMalformed
	if !accepted {
		return v
	}
	v.Warnings = slices.Concat(p.notes(), v.Warnings)
	if p.tellsOfWeights() {
		v.Facts.Top = top(p.chain())
		v.Facts.Weighted = &Weighted{
			Message: fmt.Sprintf("%s: %s; write %s", p.title(), p.weights(), p.binary.Value),
			Self:    p.self(), Once: p.request.once(),
		}
	}
	return v
}

// notes are the warnings that come before those of a verdict.
func (p *podReview) notes() []string {
	if p.request.ready != nil {
		return p.request.ready.notes
	}
	never := p.nevers()
	if !p.tellsOfWeights() {
		return never
	}
	note := fmt.Sprintf("%s; write %s", p.weights(), p.binary.Value)
	if len(note) > maxWarningLength {
		note = p.weights() + "; affinityctl binary convert prints what to write"
	}
	return append([]string{note}, never...)
}

// nevers is a warning of the first term of the Pod's node affinity that matches no node,
// and of how many more there are.
func (p *podReview) nevers() []string {
	terms := p.request.Pod.Spec.Nevers()
	if len(terms) == 0 {
		return nil
	}
	text := p.inTemplate(terms[0])
	if len(terms) > 1 {
		text = fmt.Sprintf("%d terms match no node: %s", len(terms), text)
	}
	return []string{clip(text)}
}

func (p *podReview) weights() string {
	return p.inTemplate(binaryField().String()) + " has weights, which are deprecated; only their sign is used"
}

func (p *podReview) tellsOfWeights() bool {
	if !p.binary.Weighted || p.request.asksAnew {
		return p.binary.Weighted
	}
	for i, hop := range p.chain() {
		if i > 0 && hop.Object != nil && lookedAt(hop.Object.GroupKind) {
			return false
		}
	}
	return true
}

// lookedAt says whether templates of a kind are looked at when they are stored.
func lookedAt(kind schema.GroupKind) bool {
	return kind.Kind != "ReplicaSet" && kind.Kind != "ReplicationController" && slices.Contains(workload.BuiltInKinds(), kind)
}

// self is the object that was sent, under its own name.
func (p *podReview) self() Owner {
	if template := p.request.Template; template != nil {
		return Owner{APIVersion: template.Owner.Group + "/v1", Object: template.Owner}
	}
	meta := &p.request.Pod.Metadata
	return Owner{APIVersion: "v1", Object: &lineage.Object{
		GroupKind: podKind, Namespace: p.request.Namespace, Name: meta.Name, UID: meta.UID,
	}}
}

// once is empty for a Pod that a person made or changed.
func (r *Request) once() string {
	if template := r.Template; template != nil && template.Owner.UID != "" {
		return fmt.Sprintf("%s at generation %d", template.Owner.UID, template.Generation)
	}
	if r.Template != nil || r.asksAnew {
		return ""
	}
	for _, owner := range r.Pod.Metadata.OwnerReferences {
		if owner.Controller != nil && *owner.Controller {
			return string(owner.UID)
		}
	}
	return ""
}
