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

// binaryField is where a Pod bears its binary value.
var binaryField = sync.OnceValue(func() *field.Path { return binaryaffinity.Path(nil) })

// readBinary reads what the Pod asks of its neighbours, once. A Pod that
// exists already is not asked again.
func (p *podReview) readBinary() {
	if p.request.ready == nil {
		p.binary, p.invalid = binaryaffinity.Of(p.request.Pod.Metadata.Annotations, binaryField())
		if p.options.RefuseWeights && p.binary.Weighted {
			p.invalid = field.ErrorList{field.Forbidden(binaryField(), "weights are refused here; write "+p.binary.Value.String())}
		}
	}
}

// denyBinary denies what the Pod itself shows to be wrong with its value. It
// needs neither class nor release, and no mode, action or exemption softens it.
func (p *podReview) denyBinary() (Verdict, bool) {
	if len(p.invalid) > 0 {
		return p.binaryMalformed(), true
	}
	if p.request.Template != nil {
		return Verdict{}, false // the terms are added to its Pods
	}
	lost := binaryaffinity.Missing(p.binary.Value, p.request.Pod.Spec.Affinity.ToPods())
	if lost.Empty() {
		return Verdict{}, false
	}
	return p.binaryLost(lost), true
}

func (p *podReview) binaryMalformed() Verdict {
	d := &denial{kind: Denied, reason: BinaryMalformed, code: http.StatusBadRequest,
		todo: "correct the annotation" + p.ofTop(), causes: causesOf(p.invalid)}
	var texts []string
	for i, err := range p.invalid {
		violation := affinityclass.Violation{Field: err.Field, Message: err.ErrorBody()}
		d.broken, texts = append(d.broken, violation), append(texts, p.binaryText(violation))
		d.causes[i].Field = p.inTemplate(err.Field)
	}
	d.what = strings.Join(texts, "; ")
	return p.deny(d)
}

// ofTop says whose Pods they are, if anybody's.
func (p *podReview) ofTop() string {
	if owner := top(p.chain()); owner != nil && p.request.Template == nil {
		return fmt.Sprintf(" of the Pods of %s %s", owner.Object.Kind, owner.Object.Name)
	}
	return ""
}

// binaryLost answers for a Pod without the terms that would enforce its value.
// Between the webhook that adds them and this one they went, or it was not asked:
// that says nothing about the Pod, which asks for nothing wrong, so it is no denial.
func (p *podReview) binaryLost(lost binaryaffinity.Value) Verdict {
	return p.deny(&denial{
		kind: Unknown, reason: BinaryLost, code: http.StatusServiceUnavailable,
		cause: CauseBinary, field: "spec.affinity",
		what: fmt.Sprintf("spec.affinity lacks the terms that would enforce %s of %s", quoted(lost.String()), binaryField()),
		todo: "the affinity webhook was not asked to add them, or another mutating webhook took them away: " +
			"try again, and if it stays have the platform admin look at the mutating webhooks",
	})
}

// binaryText is an error with its path, fit for a warning.
func (p *podReview) binaryText(v affinityclass.Violation) string {
	return printable(p.inTemplate(v.Field)) + ": " + v.Message
}

// inTemplate is the path of a Pod's field in the object that was sent.
func (p *podReview) inTemplate(path string) string {
	if template := p.request.Template; template != nil {
		return template.Path + "." + path
	}
	return path
}

// printable replaces control characters, which a key of the value may have: a
// warning with one never reaches anybody.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// Terms is the patch that gives a new Pod the native terms of its binary value, and
// the record of them. It never denies: a value that cannot be read is translated
// to nothing, and the validating side judges. Each term goes to the end of its
// list, so that what the Pod has of its own stays as and where it is.
func Terms(req *Request) []PatchOp {
	if req.mirror() {
		return nil
	}
	meta, affinity := &req.Pod.Metadata, req.Pod.Spec.Affinity
	parsed, errs := binaryaffinity.Of(meta.Annotations, binaryField())
	record := map[string]string{}
	if len(errs) == 0 && !parsed.Value.Empty() {
		record[binaryaffinity.TranslatedAnnotation] = parsed.Value.String()
	}
	ops := appendTerms(affinity, binaryaffinity.Translate(parsed.Value, affinity.ToPods()))
	return append(ops, patch("annotations", meta.Annotations, record, LabelSet{binaryaffinity.TranslatedAnnotation})...)
}

// The lists of terms in a Pod, and the lists of an affinity or an anti-affinity.
const (
	affinityPath     = "/spec/affinity"
	withPath         = affinityPath + "/podAffinity"
	withoutPath      = affinityPath + "/podAntiAffinity"
	requiredInPods   = "requiredDuringSchedulingIgnoredDuringExecution"
	preferredForPods = "preferredDuringSchedulingIgnoredDuringExecution"
)

// appendTerms names the missing parents whole, the outermost one first, and what is
// there only by its end.
func appendTerms(have *affinityclass.Affinity, terms binaryaffinity.Terms) (ops []PatchOp) {
	if terms.Empty() {
		return nil
	}
	if have == nil {
		added := terms.Append(nil)
		return []PatchOp{{Op: "add", Path: affinityPath, Value: added}}
	}
	if with := have.PodAffinity; with != nil {
		ops = extend(ops, withPath+"/"+requiredInPods, with.RequiredDuringSchedulingIgnoredDuringExecution, terms.RequiredAffinity)
		ops = extend(ops, withPath+"/"+preferredForPods, with.PreferredDuringSchedulingIgnoredDuringExecution, terms.PreferredAffinity)
	} else if added := terms.Append(nil).PodAffinity; added != nil {
		ops = append(ops, PatchOp{Op: "add", Path: withPath, Value: added})
	}
	if without := have.PodAntiAffinity; without != nil {
		ops = extend(ops, withoutPath+"/"+requiredInPods, without.RequiredDuringSchedulingIgnoredDuringExecution, terms.RequiredAntiAffinity)
		ops = extend(ops, withoutPath+"/"+preferredForPods, without.PreferredDuringSchedulingIgnoredDuringExecution, terms.PreferredAntiAffinity)
	} else if added := terms.Append(nil).PodAntiAffinity; added != nil {
		ops = append(ops, PatchOp{Op: "add", Path: withoutPath, Value: added})
	}
	return ops
}

// extend adds to the end of a list, or makes one that is not there.
func extend[T any](ops []PatchOp, path string, have, more []T) []PatchOp {
	if len(more) > 0 && len(have) == 0 {
		return append(ops, PatchOp{Op: "add", Path: path, Value: more})
	}
	for _, term := range more {
		ops = append(ops, PatchOp{Op: "add", Path: path + "/-", Value: term})
	}
	return ops
}
