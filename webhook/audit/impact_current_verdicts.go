package audit

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Standing is the result for a Pod or Pod template under the current policy.
type Standing struct {
	Object Object
	Path   string // path of the template; empty for a Pod
	Node   string
	Stand
	// Source says where the classes come from that are not the release's own.
	Source string
	// Outdated has the same meaning as in a Finding.
	Outdated bool
	// Missing is the number of Pods that the controller of a template wants and does not have.
	Missing int
	// Idle is true for a template whose workload is suspended, finished or scaled to zero.
	Idle bool

	subject int
}

// Standings evaluates every added object as if it were being created now, in the mode of its
// namespace. It finds the release even for objects in ungoverned namespaces.
func (i *Impact) Standings(ctx context.Context, evaluator *Evaluator) ([]Standing, error) {
	verdicts := make([]*review.Verdict, len(i.subjects))
	i.forEachGroup(ctx, func(from, to int) {
		v := evaluator.Verdict(ctx, i.subjects[from].request)
		for at := from; at < to; at++ {
			verdicts[at] = &v
		}
	})
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	templates := i.diagnose(ctx, evaluator, verdicts)
	found := make([]Standing, 0, len(i.subjects))
	var shared Standing // the fields that do not depend on the node
	var outside func(string) bool
	for at, s := range i.subjects {
		v := verdicts[at]
		if s.templates != nil && templates.repeatsController(s.templates, v) {
			continue
		}
		if at == 0 || v != verdicts[at-1] {
			shared, outside = Standing{Stand: standOf(v), Source: SourceOf(v)}, outsideChecker(i.state, s.object.Namespace, v)
			if s.templates != nil {
				shared.Path, shared.Missing, shared.Idle = s.request.Template.Path, s.templates.missing, s.templates.idle
			} else {
				shared.Outdated = evaluator.PredatesInjection(&s.request.Pod, v)
			}
			if instead, ungoverned := i.ungovernedVerdict(evaluator, s.object.Namespace); ungoverned {
				shared.Verdict, shared.Reason, shared.Code, shared.Message, shared.Injected = instead.Kind, "", 0, instead.Message, false
			}
		}
		one := shared
		one.Object, one.Node, one.subject, one.Outside = s.object, s.node, at, s.node != "" && outside(s.node)
		if templates.supersedes(topKey(v), s.node, one.Verdict, one.Reason) {
			one.Verdict, one.Reason, one.Code, one.Message, one.Outdated = review.Allowed, review.ContractKept, 0, "", true
		}
		found = append(found, one)
	}
	return found, ctx.Err()
}

// diagnose finds the problems of the subjects and releases, given the verdict on each subject.
func (i *Impact) diagnose(ctx context.Context, evaluator *Evaluator, verdicts []*review.Verdict) *templateVerdicts {
	diagnosis, templates := evaluator.NewDiagnosis(), &templateVerdicts{}
	diagnosis.partial, diagnosis.presentOnly = i.partial || i.PodsUnread(), true
	for at, s := range i.subjects {
		if s.templates == nil {
			pod := Pod{Pod: s.request.Pod, Namespace: s.object.Namespace, Node: s.node, podDetails: s.podDetails}
			pod.Metadata.Name = s.object.Name
			diagnosis.AddPod(ctx, &pod, verdicts[at])
		}
	}
	for at, s := range i.subjects {
		if s.templates != nil {
			diagnosis.AddTemplate(ctx, s.templates, verdicts[at])
			templates.add(s.templates, verdicts[at])
		}
	}
	for _, t := range i.controlled {
		diagnosis.AddControlled(ctx, t)
	}
	for _, release := range i.Releases() {
		diagnosis.AddRelease(ctx, release, i.listed == "" || i.listed == targetNamespace(release))
	}
	diagnosis.addUnlistedReleases(ctx)
	i.problems, i.notes = diagnosis.Problems(), append(i.notes, diagnosis.Unread()...)
	return templates
}

// Problems returns the problems that Standings found.
func (i *Impact) Problems() []Problem { return i.problems }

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
	return start, d.Lineage(ctx, start)
}
