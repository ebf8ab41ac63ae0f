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
