package audit

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Impact predicts the effect of a policy change. It evaluates Pods, templates and releases before
// and after the change, each time as if they were being created. It is not safe for concurrent use.
type Impact struct {
	state    *state.State
	kinds    *Kinds
	subjects []*subject
	last     Pod       // the Pod added last; a field so that comparing Pods does not allocate
	kin      *feed.Kin // group of the last subject, if similar Pods may share its request
	notes    []string
	only     string // the namespace to report on; empty for all
}

// NewImpact returns an Impact. The State must keep complete objects for namespaces, nodes and every
// kind that will be changed.
func NewImpact(s *state.State, kinds *Kinds) *Impact { return &Impact{state: s, kinds: kinds} }

// Note records something that could not be read, which makes the report incomplete.
func (i *Impact) Note(unread string) { i.notes = append(i.notes, unread) }

// Unread adds a note for each of the kinds that could not be read in the namespace. "" means all
// namespaces.
func (i *Impact) Unread(namespace string, kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		if missing := i.state.Unread(namespace, kind); missing != nil {
			i.Note(missing.Error())
		}
	}
}

// Foretell applies the changes to the State and reports the verdicts that differ afterwards. It
// fails if ctx ends or a change is invalid.
func (i *Impact) Foretell(ctx context.Context, evaluator *Evaluator, changes ...Change) (*ImpactReport, error) {
	for _, release := range i.Releases() {
		if !release.Release.Remote && !release.Release.Terminating && policy.OfRelease(release).Class != "" {
			object := Object{APIVersion: state.Lookup(state.HelmRelease).GroupVersion().String(), Kind: state.HelmRelease.Kind, Namespace: release.Namespace, Name: release.Name}
			i.subjects = append(i.subjects, &subject{object: object, release: release})
		}
	}
	accounts, affected := i.candidateCreators(changes), affectedBy(i.state, changes)
	evaluators := make([]*Evaluator, len(accounts))
	for n, account := range accounts {
		evaluators[n] = evaluator.withCreator(exampleUsername(account))
	}
	before, again := make([][]Stand, len(i.subjects)), make([]bool, len(i.subjects))
	i.forEachGroup(ctx, func(from, to int) {
		again[from] = i.evaluateGroup(ctx, evaluators, i.subjects[from:to], before[from:to], affected)
	})
	for _, change := range changes {
		if change.Gone {
			i.state.Gone(change.Kind, client.ObjectKeyFromObject(change.Object))
		} else if err := i.state.Set(change.Kind, change.Object); err != nil {
			return nil, err
		}
	}
	after := slices.Clone(before)
	i.forEachGroup(ctx, func(from, to int) {
		if again[from] {
			i.evaluateGroup(ctx, evaluators, i.subjects[from:to], after[from:to], alwaysAffected)
		}
	})
	if ctx.Err() != nil {
		return nil, ctx.Err() // the evaluation is incomplete
	}
	return i.buildReport(accounts, before, after), nil
}

// candidateCreators returns the creators that can lead to different verdicts: anyUser, followed by
// every user that an exemption names before or after the changes.
func (i *Impact) candidateCreators(changes []Change) []string {
	found := []string{anyUser}
	for _, exemption := range i.state.Policy().Exemptions() {
		found = append(found, exemption.Usernames()...)
	}
	for _, change := range changes {
		if exemption, ok := change.Object.(*v1alpha1.AffinityExemption); ok {
			found = append(found, exemption.Spec.Usernames...)
		}
	}
	slices.Sort(found[1:])
	return slices.Compact(found)
}

// evaluateGroup evaluates subjects that share one request, and stores in found one result per
// subject and creator. It reports whether the change may affect the group.
//
// To save work, it tries the exempt creators only if the first verdict has a problem, and checks
// nodes only for a group that can appear in the report.
func (i *Impact) evaluateGroup(ctx context.Context, evaluators []*Evaluator, group []*subject, found [][]Stand, affected affectedFunc) bool {
	standOn := i.standsByNode(group[0], i.evaluateSubject(ctx, evaluators[0], group[0]))
	anywhere := standOn("")
	again, clean := affected(group, &anywhere), anywhere.rank() == review.Clean
	for at, s := range group {
		stand := anywhere
		if again || !clean {
			stand = standOn(s.node)
		}
		if at > 0 && stand == found[at-1][0] {
			found[at] = found[at-1] // most Pods of one template have the same result
		} else {
			found[at] = []Stand{stand}
		}
	}
	if clean || group[0].release != nil {
		return again
	}
	for _, evaluator := range evaluators[1:] {
		standOn := i.standsByNode(group[0], i.evaluateSubject(ctx, evaluator, group[0]))
		for at, s := range group {
			found[at] = append(slices.Clip(found[at]), standOn(s.node))
		}
	}
	return again
}

func (i *Impact) evaluateSubject(ctx context.Context, evaluator *Evaluator, s *subject) review.Verdict {
	if v, ungoverned := i.ungovernedVerdict(evaluator, s.object.Namespace); ungoverned {
		return v
	}
	if s.release != nil {
		return evaluator.Anew(ctx, s.release)
	}
	if s.request.Template != nil && len(s.request.Pod.Spec.SchedulingGates) == 0 { // exemptions do not cover Pods with scheduling gates
		s.request.Maker = controllerKind(s.request)
	}
	return evaluator.Verdict(ctx, s.request)
}

// ungovernedVerdict returns a verdict without a reason, and true, if the namespace is not governed
// or could not be read.
func (i *Impact) ungovernedVerdict(evaluator *Evaluator, namespace string) (review.Verdict, bool) {
	if _, known := state.Object[*corev1.Namespace](i.state, state.Namespace, types.NamespacedName{Name: namespace}); !known {
		return review.Verdict{Kind: review.Unknown, Message: "cannot determine whether its namespace is governed: Namespace " + namespace + " was not read"}, true
	}
	_, governed := evaluator.Mode(namespace)
	return review.Verdict{Kind: review.NotGoverned}, !governed
}

// standsByNode converts a verdict into a function that returns the Stand of a subject on a given
// node. The function serves all subjects that share the request of s.
func (i *Impact) standsByNode(s *subject, v review.Verdict) func(node string) Stand {
	stand := Stand{Verdict: v.Kind, Reason: v.Reason, Code: v.Code, Class: v.Facts.Class(), Message: v.Message, Release: v.Facts.Release}
	beyond := func(string) bool { return false }
	if v.Reason != "" && s.request != nil && s.request.Template == nil {
		beyond = outsideChecker(i.state, s.object.Namespace, &v)
	}
	return func(node string) Stand {
		stand.Outside = node != "" && beyond(node)
		return stand
	}
}

// NoteTaken adds a note for each release in an ungoverned namespace that may name its class through
// valuesFrom. Those references are resolved only once the namespace is governed.
func (i *Impact) NoteTaken(namespace string) {
	if known, _ := i.state.Policy().Namespace(namespace); known.Mode != "" {
		return
	}
	for _, release := range i.state.Releases().Releases([]string{namespace}) {
		if len(release.Release.TakesFrom) > 0 && policy.OfRelease(release).Class == "" {
			i.Note(fmt.Sprintf("%s may name a class through valuesFrom, which was not read", release))
		}
	}
}
