package audit

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Standing is how a Pod or a Pod template stands to the policy now.
type Standing struct {
	Object  Object
	Path    string // of the template; empty for a Pod
	Node    string
	Release *lineage.Object // accepted as its own; nil for none
	Stand

	request *review.Request
}

// Standings judges what was taken up as if it were created now, in the mode of its namespace.
// Where no webhook is asked the release is known all the same.
func (i *Impact) Standings(ctx context.Context, decision *Decision) ([]Standing, error) {
	found := make([]Standing, len(i.subjects))
	workqueue.ParallelizeUntil(ctx, workers, len(i.subjects), func(at int) { found[at] = i.standing(ctx, decision, &i.subjects[at]) })
	return found, ctx.Err()
}

func (i *Impact) standing(ctx context.Context, decision *Decision, s *subject) Standing {
	v := decision.Verdict(ctx, s.request)
	found := Standing{Object: s.object, Node: s.node, Release: v.Facts.Release, request: s.request, Stand: Stand{
		Verdict: v.Kind, Reason: v.Reason, Code: v.Code, Class: v.Facts.Class(), Message: v.Message,
		Outside: s.node != "" && outside(i.state, s.object.Namespace, s.node, &v),
	}}
	if s.request.Template != nil {
		found.Path = s.request.Template.Path
	}
	if _, governed := decision.Mode(s.object.Namespace); governed {
		return found
	}
	found.Verdict, found.Reason, found.Code, found.Message = review.NotGoverned, "", 0, ""
	if _, known := state.Object[*corev1.Namespace](i.state, state.Namespace, types.NamespacedName{Name: s.object.Namespace}); !known {
		found.Verdict, found.Message = review.Unknown, "whether its namespace is governed could not be told: Namespace "+s.object.Namespace+" was not read"
	}
	return found
}

// State is what the verdicts rest on.
func (i *Impact) State() *state.State { return i.state }

// Notes are what was not read.
func (i *Impact) Notes() []string { return i.notes }

// Lineage walks up from what stands so.
func (d *Decision) Lineage(ctx context.Context, s *Standing) (*lineage.Object, lineage.Outcome) {
	start := s.request.Subject()
	if s.request.Template == nil {
		start.Name = s.Object.Name // and not what all of its siblings are called
	}
	return start, lineage.Trace(ctx, start, d.begin(s.Object.Namespace))
}
