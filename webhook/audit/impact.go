package audit

import (
	"context"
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

// Impact judges what there is twice, by a State as it is and with a change, each time as if
// it were created at that moment. It is used by one goroutine.
type Impact struct {
	state    *state.State
	kinds    *Kinds
	subjects []*subject
	last     Pod       // that was taken up: here, since comparing would put each on the heap
	kin      *feed.Kin // of the last subject, where its kin may share its request
	notes    []string
	only     string // the namespace that is asked about; empty: all
}

// NewImpact is for what a State knows, which keeps namespaces, nodes and whatever is to be
// changed whole.
func NewImpact(s *state.State, kinds *Kinds) *Impact { return &Impact{state: s, kinds: kinds} }

// Note adds what was not read: where there is such a thing, not all that changes is known.
func (i *Impact) Note(unread string) { i.notes = append(i.notes, unread) }

// Unread notes the kinds that could not be read for a namespace, or with "" for all.
func (i *Impact) Unread(namespace string, kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		if missing := i.state.Unread(namespace, kind); missing != nil {
			i.Note(missing.Error())
		}
	}
}

// Foretell makes the changes in the State, and says whose verdict is another one then. An error
// is that of ctx, or says what of a change cannot be understood.
func (i *Impact) Foretell(ctx context.Context, decision *Evaluator, changes ...Change) (*ImpactReport, error) {
	for _, release := range i.Releases() {
		if !release.Release.Remote && !release.Release.Terminating && policy.OfRelease(release).Class != "" {
			object := Object{APIVersion: state.Lookup(state.HelmRelease).GroupVersion().String(), Kind: state.HelmRelease.Kind, Namespace: release.Namespace, Name: release.Name}
			i.subjects = append(i.subjects, &subject{object: object, release: release})
		}
	}
	accounts, reached := i.accounts(changes), reachedBy(i.state, changes)
	deciders := make([]*Evaluator, len(accounts))
	for n, account := range accounts {
		deciders[n] = decision.by(someone(account))
	}
	before, again := make([][]Stand, len(i.subjects)), make([]bool, len(i.subjects))
	i.each(ctx, func(from, to int) {
		again[from] = i.judge(ctx, deciders, i.subjects[from:to], before[from:to], reached)
	})
	for _, change := range changes {
		if change.Gone {
			i.state.Gone(change.Kind, client.ObjectKeyFromObject(change.Object))
		} else if err := i.state.Set(change.Kind, change.Object); err != nil {
			return nil, err
		}
	}
	after := slices.Clone(before)
	i.each(ctx, func(from, to int) {
		if again[from] {
			i.judge(ctx, deciders, i.subjects[from:to], after[from:to], everybody)
		}
	})
	if ctx.Err() != nil {
		return nil, ctx.Err() // not all were judged
	}
	return i.report(accounts, before, after), nil
}

// accounts are who may create a Pod, as far as it matters: anybody, and everybody whom an
// exemption names, or will name.
func (i *Impact) accounts(changes []Change) []string {
	found := []string{anybody}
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

// judge finds how subjects stand that share a request, by who creates them, and says whether they are
// reached. Whom exemptions name counts only where something is wrong, and the node of a Pod only where
// something may be told of it.
func (i *Impact) judge(ctx context.Context, deciders []*Evaluator, alike []*subject, found [][]Stand, reached reached) bool {
	standOn := i.stands(alike[0], i.verdict(ctx, deciders[0], alike[0]))
	anywhere := standOn("")
	again, clean := reached(alike, &anywhere), anywhere.rank() == review.Clean
	for at, s := range alike {
		stand := anywhere
		if again || !clean {
			stand = standOn(s.node)
		}
		if at > 0 && stand == found[at-1][0] {
			found[at] = found[at-1] // as most of one template stand
		} else {
			found[at] = []Stand{stand}
		}
	}
	if clean || alike[0].release != nil {
		return again
	}
	for _, decision := range deciders[1:] {
		standOn := i.stands(alike[0], i.verdict(ctx, decision, alike[0]))
		for at, s := range alike {
			found[at] = append(slices.Clip(found[at]), standOn(s.node))
		}
	}
	return again
}

func (i *Impact) verdict(ctx context.Context, decision *Evaluator, s *subject) review.Verdict {
	if v, unasked := i.unasked(decision, s.object.Namespace); unasked {
		return v
	}
	if s.release != nil {
		return decision.Anew(ctx, s.release)
	}
	if s.request.Template != nil && len(s.request.Pod.Spec.SchedulingGates) == 0 { // no exemption covers gates
		s.request.Maker = controls(s.request)
	}
	return decision.Verdict(ctx, s.request)
}

// unasked is the verdict, without a reason, in a namespace where no webhook is known to be asked.
func (i *Impact) unasked(decision *Evaluator, namespace string) (review.Verdict, bool) {
	if _, known := state.Object[*corev1.Namespace](i.state, state.Namespace, types.NamespacedName{Name: namespace}); !known {
		return review.Verdict{Kind: review.Unknown, Message: "cannot determine whether its namespace is governed: Namespace " + namespace + " was not read"}, true
	}
	_, governed := decision.Mode(namespace)
	return review.Verdict{Kind: review.NotGoverned}, !governed
}

// stands gives the Stand, on their nodes, of the subjects that share the request of one.
func (i *Impact) stands(s *subject, v review.Verdict) func(node string) Stand {
	stand := Stand{Verdict: v.Kind, Reason: v.Reason, Code: v.Code, Class: v.Facts.Class(), Message: v.Message, Release: v.Facts.Release}
	beyond := func(string) bool { return false }
	if v.Reason != "" && s.request != nil && s.request.Template == nil {
		beyond = outside(i.state, s.object.Namespace, &v)
	}
	return func(node string) Stand {
		stand.Outside = node != "" && beyond(node)
		return stand
	}
}
