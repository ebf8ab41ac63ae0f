package review

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"unicode"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// This file reads and validates a Pod's binary affinity annotation, whose tags attract or repel
// other Pods.

// binaryField is the path of the binary-affinity annotation in a Pod.
var binaryField = sync.OnceValue(func() *field.Path { return binaryaffinity.Path(nil) })

// readBinary parses the Pod's binary-affinity annotation. It is not parsed again when a scheduling
// gate is removed.
func (p *podReview) readBinary() {
	if p.request.ready == nil {
		p.binary, p.invalid = binaryaffinity.Of(p.request.Pod.Metadata.Annotations, binaryField())
		if p.options.RefuseWeights && p.binary.Weighted {
			p.invalid = field.ErrorList{field.Forbidden(binaryField(), "weights are not allowed in this cluster; write "+p.binary.Value.String())}
		}
	}
}

// denyBinary rejects an invalid binary-affinity value, or a Pod that lacks the terms for its value.
// The check needs no class or release, and no mode, action or exemption relaxes it.
func (p *podReview) denyBinary() (Verdict, bool) {
	if len(p.invalid) > 0 {
		return p.binaryMalformed(), true
	}
	if p.request.Template != nil {
		return Verdict{}, false // the terms are added to the Pods, not to the template
	}
	lost := binaryaffinity.Missing(p.binary.Value, p.request.Pod.Spec.Affinity.ToPods())
	if lost.Empty() {
		return Verdict{}, false
	}
	return p.binaryLost(lost), true
}

func (p *podReview) binaryMalformed() Verdict {
	d := &denial{kind: Denied, reason: BinaryMalformed, code: http.StatusBadRequest,
		fixes: byUser("correct the annotation" + p.ownerSuffix()), causes: causesOf(p.invalid)}
	var texts []string
	for i, err := range p.invalid {
		violation := affinityclass.Violation{Field: err.Field, Message: err.ErrorBody()}
		d.broken, texts = append(d.broken, violation), append(texts, p.binaryText(violation))
		d.causes[i].Field = p.inTemplate(err.Field)
	}
	d.problem = strings.Join(texts, "; ")
	return p.deny(d)
}

// ownerSuffix names the Pod's top-level owner for a message, if it has one.
func (p *podReview) ownerSuffix() string {
	if owner := topOwner(p.chain()); owner != nil && p.request.Template == nil {
		return fmt.Sprintf(" of the Pods of %s %s", owner.Object.Kind, owner.Object.Name)
	}
	return ""
}

// binaryLost is the verdict for a Pod that lacks the affinity terms for its value. Either the
// mutating webhook was not called or another webhook removed the terms. The Pod is not at fault, so
// the verdict is Unknown.
func (p *podReview) binaryLost(lost binaryaffinity.Value) Verdict {
	return p.deny(&denial{
		kind: Unknown, reason: BinaryLost, code: http.StatusServiceUnavailable,
		cause: CauseBinary, field: "spec.affinity",
		problem: fmt.Sprintf("%s requires %s, but spec.affinity has no matching terms", binaryField(), quoted(lost.String())),
		fixes:   append(retry(), byAdmin("check that the mutating affinity webhook is called, and that no other webhook removes the terms")...),
	})
}

// binaryText formats a validation error with its path.
func (p *podReview) binaryText(v affinityclass.Violation) string {
	return printable(p.inTemplate(v.Field)) + ": " + v.Message
}

// inTemplate returns the path of a Pod field within the submitted object.
func (p *podReview) inTemplate(path string) string {
	if template := p.request.Template; template != nil {
		return template.Path + "." + path
	}
	return path
}

// printable replaces control characters, because the API server drops a warning that has one.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// Terms returns the patch that translates a new Pod's binary-affinity value into native affinity
// terms and records the translation. Terms are appended, so the Pod's own terms keep their
// positions. An invalid value adds nothing and is left for validation to reject.
func Terms(req *Request) []PatchOp {
	if req.isMirrorPod() {
		return nil
	}
	meta, affinity := &req.Pod.Metadata, req.Pod.Spec.Affinity
	parsed, errs := binaryaffinity.Of(meta.Annotations, binaryField())
	record := map[string]string{}
	if len(errs) == 0 && !parsed.Value.Empty() {
		record[binaryaffinity.TranslatedAnnotation] = parsed.Value.String()
	}
	ops := appendTerms(affinity, binaryaffinity.Translate(parsed.Value, affinity.ToPods()))
	return append(ops, patchMap("annotations", meta.Annotations, record, LabelSet{binaryaffinity.TranslatedAnnotation})...)
}

// JSON pointers and field names of the Pod affinity term lists.
const (
	affinityPath     = "/spec/affinity"
	withPath         = affinityPath + "/podAffinity"
	withoutPath      = affinityPath + "/podAntiAffinity"
	requiredInPods   = "requiredDuringSchedulingIgnoredDuringExecution"
	preferredForPods = "preferredDuringSchedulingIgnoredDuringExecution"
)

// appendTerms returns the operations that append the terms, creating missing parent objects.
func appendTerms(have *affinityclass.Affinity, terms binaryaffinity.Terms) (ops []PatchOp) {
	if terms.Empty() {
		return nil
	}
	if have == nil {
		added := terms.Append(nil)
		return []PatchOp{{Op: "add", Path: affinityPath, Value: added}}
	}
	if with := have.PodAffinity; with != nil {
		ops = appendToList(ops, withPath+"/"+requiredInPods, with.RequiredDuringSchedulingIgnoredDuringExecution, terms.RequiredAffinity)
		ops = appendToList(ops, withPath+"/"+preferredForPods, with.PreferredDuringSchedulingIgnoredDuringExecution, terms.PreferredAffinity)
	} else if added := terms.Append(nil).PodAffinity; added != nil {
		ops = append(ops, PatchOp{Op: "add", Path: withPath, Value: added})
	}
	if without := have.PodAntiAffinity; without != nil {
		ops = appendToList(ops, withoutPath+"/"+requiredInPods, without.RequiredDuringSchedulingIgnoredDuringExecution, terms.RequiredAntiAffinity)
		ops = appendToList(ops, withoutPath+"/"+preferredForPods, without.PreferredDuringSchedulingIgnoredDuringExecution, terms.PreferredAntiAffinity)
	} else if added := terms.Append(nil).PodAntiAffinity; added != nil {
		ops = append(ops, PatchOp{Op: "add", Path: withoutPath, Value: added})
	}
	return ops
}

// appendToList returns the operations that append to a list, or create it if it is empty.
func appendToList[T any](ops []PatchOp, path string, have, more []T) []PatchOp {
	if len(more) > 0 && len(have) == 0 {
		return append(ops, PatchOp{Op: "add", Path: path, Value: more})
	}
	for _, term := range more {
		ops = append(ops, PatchOp{Op: "add", Path: path + "/-", Value: term})
	}
	return ops
}
