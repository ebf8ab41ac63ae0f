package audit

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// Standing is the result for a Pod or Pod template under the current policy.
type Standing struct {
	Object Object
	Path   string // path of the template; empty for a Pod
	Node   string
	Stand

	subject int
}

// Standings evaluates every added object as if it were being created now, in the mode of its
// namespace. It finds the release even for objects in ungoverned namespaces.
func (i *Impact) Standings(ctx context.Context, evaluator *Evaluator) ([]Standing, error) {
	found := make([]Standing, len(i.subjects))
	i.forEachGroup(ctx, func(from, to int) {
		standOn := i.standsByNode(i.subjects[from], evaluator.Verdict(ctx, i.subjects[from].request))
		instead, ungoverned := i.ungovernedVerdict(evaluator, i.subjects[from].object.Namespace)
		for at := from; at < to; at++ {
			s, f := i.subjects[at], &found[at]
			*f = Standing{Object: s.object, Node: s.node, Stand: standOn(s.node), subject: at}
			if s.request.Template != nil {
				f.Path = s.request.Template.Path
			}
			if ungoverned {
				f.Verdict, f.Reason, f.Code, f.Message = instead.Kind, "", 0, instead.Message
			}
		}
	})
	return found, ctx.Err()
}

// State returns the State that the verdicts are based on.
func (i *Impact) State() *state.State { return i.state }

// Notes returns the notes about what could not be read.
func (i *Impact) Notes() []string { return i.notes }

// Lineage walks the owners of the object of s. It returns that object and the outcome of the walk.
func (i *Impact) Lineage(ctx context.Context, d *Evaluator, s *Standing) (*lineage.Object, lineage.Outcome) {
	of := i.subjects[s.subject]
	start := of.request.Subject()
	if of.request.Template == nil {
		start.Name, start.UID = s.Object.Name, of.uid // the request may be shared with a sibling Pod
	}
	return start, lineage.Trace(ctx, start, d.begin(s.Object.Namespace))
}
