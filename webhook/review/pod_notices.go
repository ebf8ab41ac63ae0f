package review

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
)

// This file adds warnings about a Pod's affinity settings, such as deprecated weights, to its
// verdict.

// Weighted describes a deprecated binary-affinity value with weights that was accepted.
type Weighted struct {
	Message string // includes the value to write instead
	// Self is the Pod or workload that has the value. It receives the Event if there is no release
	// or owner.
	Self Owner
	// Once is a key for deduplicating Events: the controller that creates many identical Pods, or a
	// workload's generation, which a client may retry after a conflict. If it is empty, every
	// request is reported.
	Once string
}

// addNotices adds the warnings that do not affect the verdict, such as one about deprecated weights.
// Pods of a workload are not reported again, because its author was already warned.
func (p *podReview) addNotices(v Verdict) Verdict {
	accepted := v.Admits() || p.request.Template != nil && v.Reason != BinaryMalformed
	v.Facts.Ignored, v.Facts.Mistakes = p.ignoredKeys()
	if !accepted {
		v.Warnings = slices.Concat(v.Facts.Ignored, v.Warnings) // a misspelled key may be the cause
		return v
	}
	v.Warnings = slices.Concat(p.notices(), v.Warnings)
	if p.reportsWeights() {
		v.Facts.Top = topOwner(p.chain())
		v.Facts.Weighted = &Weighted{
			Message: fmt.Sprintf("%s: %s; write %s", p.title(), p.weightsNotice(), p.binary.Value),
			Self:    p.self(), Once: p.request.dedupeKey(),
		}
	}
	return v
}

// notices returns the warnings that come before those of the verdict.
func (p *podReview) notices() []string {
	if p.request.ready != nil {
		return p.request.ready.notes
	}
	ignored, _ := p.ignoredKeys()
	never := append(p.impossibleTermWarnings(), ignored...)
	if !p.reportsWeights() {
		return never
	}
	note := fmt.Sprintf("%s; write %s", p.weightsNotice(), p.binary.Value)
	if len(note) > maxWarningLength {
		note = p.weightsNotice() + "; affinityctl binary convert prints what to write"
	}
	return append([]string{note}, never...)
}

// ignoredKeys returns a warning for each label or annotation that has no effect, and the Mistakes
// among them.
func (p *podReview) ignoredKeys() (warnings []string, mistakes []Mistake) {
	mistakes = p.keyMistakes()
	for _, m := range mistakes {
		warnings = append(warnings, m.warningAbout(""))
	}
	warnings = append(warnings, p.ignoredClassRequests()...)
	return warnings[:min(len(warnings), maxKeyMistakes)], mistakes
}

// impossibleTermWarnings warns about node affinity terms that can match no node.
func (p *podReview) impossibleTermWarnings() []string {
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

func (p *podReview) weightsNotice() string {
	return p.inTemplate(binaryField().String()) + " has weights, which are deprecated; only their sign is used"
}

func (p *podReview) reportsWeights() bool {
	if !p.binary.Weighted || p.request.changesBinary {
		return p.binary.Weighted
	}
	for i, hop := range p.chain() {
		if i > 0 && hop.Object != nil && templateIsValidated(hop.Object.GroupKind) {
			return false
		}
	}
	return true
}

// templateIsValidated reports whether the webhook validates the Pod templates of a kind when they
// are written.
func templateIsValidated(kind schema.GroupKind) bool {
	return kind.Kind != "ReplicaSet" && kind.Kind != "ReplicationController" && slices.Contains(workload.BuiltInKinds(), kind)
}

// self returns the submitted object.
func (p *podReview) self() Owner {
	if template := p.request.Template; template != nil {
		return Owner{APIVersion: template.Owner.Group + "/v1", Object: template.Owner}
	}
	meta := &p.request.Pod.Metadata
	return Owner{APIVersion: "v1", Object: &lineage.Object{
		GroupKind: podKind, Namespace: p.request.Namespace, Name: meta.Name, UID: meta.UID,
	}}
}

// dedupeKey returns Weighted.Once. It is empty for a Pod that a user created or changed directly.
func (r *Request) dedupeKey() string {
	if template := r.Template; template != nil && template.Owner.UID != "" {
		return fmt.Sprintf("%s at generation %d", template.Owner.UID, template.Generation)
	}
	if r.Template != nil || r.changesBinary {
		return ""
	}
	for _, owner := range r.Pod.Metadata.OwnerReferences {
		if owner.Controller != nil && *owner.Controller {
			return string(owner.UID)
		}
	}
	return ""
}
