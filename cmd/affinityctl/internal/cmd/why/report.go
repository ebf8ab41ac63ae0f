package why

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is the answer, an item for each object asked about.
type Report struct {
	Items []Item   `json:"items"`
	Notes []string `json:"notes,omitempty"` // what was not considered

	partial bool // Pods may come of it
}

// noteUnevaluated notes what was not looked at, and may be refused.
func (r *Report) noteUnevaluated(what string) {
	r.Notes, r.partial = append(r.Notes, "not evaluated: "+what), true
}

// Item is the verdict on one Pod or Pod template.
type Item struct {
	Object     lineagecmd.ObjectName     `json:"object"`
	Path       string                    `json:"path"` // of the template; empty for a Pod
	Verdict    review.Kind               `json:"verdict"`
	Reason     review.Reason             `json:"reason"`
	Code       int32                     `json:"code"` // 0 when allowed
	Mode       policy.Mode               `json:"mode"` // by which it was judged
	Governed   bool                      `json:"governed"`
	Class      string                    `json:"class"`
	Selector   string                    `json:"selector,omitempty"` // of the class, for people
	Release    string                    `json:"release"`
	Message    string                    `json:"message,omitempty"`
	Violations []affinityclass.Violation `json:"violations"`
	Warnings   []string                  `json:"warnings"`
	repeated   int                       // how many of them, the last, say Message or Violations again
	Labels     []string                  `json:"labels"` // changes that admission would make: key=value, or key- for one to go
	Lineage    *lineagecmd.Report        `json:"lineage"`
	Scheduling string                    `json:"scheduling,omitempty"` // of a Pod that waits for a node
	Placed     string                    `json:"placed,omitempty"`     // how it came to its node, where that is recorded
	Next       string                    `json:"next,omitempty"`       // command that says more of it
}

// itemFromVerdict writes a verdict down.
func itemFromVerdict(object lineagecmd.ObjectName, request *review.Request, v *review.Verdict) Item {
	i := Item{Object: object, Verdict: v.Kind, Reason: v.Reason, Code: v.Code, Mode: request.Mode, Class: v.Facts.Class(),
		Release: audit.ReleaseOf(v), Message: v.Message, Violations: audit.ViolationsOf(request.Template, v), Warnings: append([]string{}, v.Warnings...), repeated: v.Repeated, Labels: []string{}}
	if request.Template != nil {
		i.Path = request.Template.Path
	}
	return i
}

// setLabelChanges writes down the changes of labels, sorted.
func (i *Item) setLabelChanges(ops []review.PatchOp) {
	for _, op := range ops {
		if all, ok := op.Value.(map[string]string); ok { // a Pod without labels gets them at once
			for key, value := range all {
				i.Labels = append(i.Labels, key+"="+value)
			}
			continue
		}
		if value, ok := op.Value.(string); ok && op.Op != "remove" {
			i.Labels = append(i.Labels, op.Key+"="+value)
		} else {
			i.Labels = append(i.Labels, op.Key+"-")
		}
	}
	slices.Sort(i.Labels)
}

// Worst is the answer that counts: Unknown over Denied over what was not looked at over the rest.
// What no webhook is asked about is refused by none.
func (r *Report) Worst() review.Kind {
	worst := review.Allowed
	if r.partial {
		worst = review.Unknown
	}
	for n := range r.Items {
		switch i := &r.Items[n]; {
		case i.Verdict == review.Unknown:
			return review.Unknown
		case i.Verdict == review.Denied && i.Governed:
			worst = review.Denied
		}
	}
	return worst
}
