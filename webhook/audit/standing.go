package audit

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// Standing is how a Pod or a Pod template stands to the policy now.
type Standing struct {
	Object Object
	Path   string // of the template; empty for a Pod
	Node   string
	Stand

	subject int
}

// Standings judges what was taken up as if it were created now, in the mode of its namespace.
// Where no webhook is asked the release is known all the same.
func (i *Impact) Standings(ctx context.Context, decision *Evaluator) ([]Standing, error) {
	found := make([]Standing, len(i.subjects))
	i.each(ctx, func(from, to int) {
		standOn := i.stands(i.subjects[from], decision.Verdict(ctx, i.subjects[from].request))
		instead, unasked := i.unasked(decision, i.subjects[from].object.Namespace)
		for at := from; at < to; at++ {
			s, f := i.subjects[at], &found[at]
			*f = Standing{Object: s.object, Node: s.node, Stand: standOn(s.node), subject: at}
			if s.request.Template != nil {
				f.Path = s.request.Template.Path
			}
			if unasked {
				f.Verdict, f.Reason, f.Code, f.Message = instead.Kind, "", 0, instead.Message
			}
		}
	})
	return found, ctx.Err()
}

// State is what the verdicts rest on.
func (i *Impact) State() *state.State { return i.state }

// Notes are what was not read.
func (i *Impact) Notes() []string { return i.notes }

// Lineage walks up from what stands so.
func (i *Impact) Lineage(ctx context.Context, d *Evaluator, s *Standing) (*lineage.Object, lineage.Outcome) {
	of := i.subjects[s.subject]
	start := of.request.Subject()
	if of.request.Template == nil {
		start.Name, start.UID = s.Object.Name, of.uid // and not those of a sibling
	}
	return start, lineage.Trace(ctx, start, d.begin(s.Object.Namespace))
}
