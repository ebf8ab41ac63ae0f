package check

import (
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// finding is one entry in a CI report. A Pod or Pod template has at most one.
type finding struct {
	result *Result
	field  string // the field of the first violation, or else the path of the Pod template
	text   string // the same in every format
}

// findingOf returns the finding of a result, or false if the result needs no attention.
func findingOf(r *Result) (finding, bool) {
	// The reason Gated means that a Pod with a violation is admitted only because it has scheduling gates, so it
	// still needs attention.
	passes := r.Verdict == review.Allowed && r.Reason != review.Gated
	if passes || r.Verdict == review.NotGoverned {
		return finding{}, false
	}

	found := finding{result: r, field: r.Path, text: objectTitle(r) + ": " + r.Problem}
	if len(r.Violations) > 0 {
		found.field = r.Violations[0].Field
	}
	if len(r.Fixes) > 0 {
		recommended := fix.Recommend(r.Fixes).Joined()
		found.text += "\nfix: " + recommended.String()
	}
	return found, true
}

// isAdmitted reports whether the object would be admitted, in which case its finding is a warning.
func (r *Result) isAdmitted() bool { return r.Verdict != review.Denied && r.Verdict != review.Unknown }

// level returns the severity of the finding, as both SARIF and GitHub Actions name it.
func (f *finding) level() string {
	if f.result.isAdmitted() {
		return "warning"
	}
	return "error"
}

// objectTitle returns the kind and name of a result's object, such as "Deployment shop/web".
func objectTitle(r *Result) string {
	return output.Title(r.Object.Kind, r.Object.Namespace, r.Object.Name)
}

// ruleID identifies the type of a finding. It is the reason, followed by "/nodeSelector" or "/nodeAffinity" if the
// finding is about that field.
func (f *finding) ruleID() string {
	for _, field := range []string{"nodeSelector", "nodeAffinity"} {
		if strings.Contains(f.field, field) {
			return string(f.result.Reason) + "/" + field
		}
	}
	return string(f.result.Reason)
}
