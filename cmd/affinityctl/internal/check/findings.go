package check

import (
	"cmp"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/review"
)

// remark is one thing to be told of a result: a violation or, when it has none,
// the result itself.
type remark struct {
	result *Result
	field  string
	text   string
}

// remarks of a result, one for each violation; none when there is nothing to tell.
func remarks(r *Result) []remark {
	if r.Verdict == review.Allowed && r.Reason != review.Gated || r.Verdict == review.NotGoverned {
		return nil
	}
	if len(r.Violations) == 0 {
		return []remark{{result: r, field: r.Path, text: r.Message}}
	}
	var found []remark
	for _, violation := range r.Violations {
		found = append(found, remark{result: r, field: violation.Field, text: told(r, violation)})
	}
	return found
}

// passes says that it is let in: what is remarked of it is a warning.
func (r *Result) passes() bool { return r.Verdict != review.Denied && r.Verdict != review.Unknown }

// told is what is wrong, and what mends it.
func told(r *Result, violation affinityclass.Violation) string {
	text := title(r) + ": " + violation.Message
	if r.Class != "" {
		text += " by AffinityClass " + r.Class
	}
	text += "; the field is " + violation.Field
	if r.Mend != "" {
		text += "; " + r.Mend
	}
	return text
}

func title(r *Result) string {
	name := r.Object.Name
	if r.Object.Namespace != "" {
		name = r.Object.Namespace + "/" + name
	}
	return r.Object.Kind + " " + name
}

// rule is what a remark is about: the reason and the field of the Pod.
func (f *remark) rule() string {
	field := ""
	for _, known := range []string{"nodeSelector", "nodeAffinity"} {
		if strings.Contains(f.field, known) {
			field = known
			break
		}
	}
	return strings.TrimSuffix(string(f.result.Reason)+"/"+cmp.Or(field, ""), "/")
}
