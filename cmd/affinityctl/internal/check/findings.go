package check

import (
	"cmp"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/review"
)

// finding is one entry in a CI report: a violation, or a result that has no violations.
type finding struct {
	result *Result
	field  string
	text   string
}

// findingsOf returns one finding for each violation of a result, or none if it needs no attention.
func findingsOf(r *Result) []finding {
	if r.Verdict == review.Allowed && r.Reason != review.Gated || r.Verdict == review.NotGoverned {
		return nil
	}
	if len(r.Violations) == 0 {
		return []finding{{result: r, field: r.Path, text: r.Message}}
	}
	var found []finding
	for _, violation := range r.Violations {
		found = append(found, finding{result: r, field: violation.Field, text: violationMessage(r, violation)})
	}
	return found
}

// isAdmitted reports whether the object would be admitted, in which case its findings are warnings.
func (r *Result) isAdmitted() bool { return r.Verdict != review.Denied && r.Verdict != review.Unknown }

// violationMessage describes a violation and how to fix it.
func violationMessage(r *Result, violation affinityclass.Violation) string {
	text := objectTitle(r) + ": " + violation.Message
	if r.Class != "" {
		text += " by AffinityClass " + r.Class
	}
	text += "; the field is " + violation.Field
	if r.FixHint != "" {
		text += "; " + r.FixHint
	}
	return text
}

func objectTitle(r *Result) string {
	name := r.Object.Name
	if r.Object.Namespace != "" {
		name = r.Object.Namespace + "/" + name
	}
	return r.Object.Kind + " " + name
}

// ruleID identifies the type of a finding by its reason and the Pod field.
func (f *finding) ruleID() string {
	field := ""
	for _, known := range []string{"nodeSelector", "nodeAffinity"} {
		if strings.Contains(f.field, known) {
			field = known
			break
		}
	}
	return strings.TrimSuffix(string(f.result.Reason)+"/"+cmp.Or(field, ""), "/")
}
