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
func (i *Impact) Foretell(ctx context.Context, decision *Decision, changes ...Change) (*ImpactReport, error) {
	for _, release := range i.Releases() {
		if !release.Release.Remote && !release.Release.Terminating && policy.OfRelease(release).Class != "" {
			object := Object{APIVersion: state.Lookup(state.HelmRelease).GroupVersion().String(), Kind: state.HelmRelease.Kind, Namespace: release.Namespace, Name: release.Name}
			i.subjects = append(i.subjects, &subject{object: object, release: release})
		}
	}
	accounts := i.accounts(changes)
	before := make([][]Stand, len(i.subjects))
	i.judge(ctx, decision, accounts, before, func(int) bool { return true })
	for _, change := range changes {
		if change.Gone {
			i.state.Gone(change.Kind, client.ObjectKeyFromObject(change.Object))
		} else if err := i.state.Set(change.Kind, change.Object); err != nil {
			return nil, err
		}
	}
	after, reached := slices.Clone(before), reachedBy(i.state, changes)
	i.judge(ctx, decision, accounts, after, func(at int) bool { return before[at] == nil || reached(i.subjects[at], &before[at][0]) })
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

// judge finds how the subjects stand that are meant, by who creates them. Whom exemptions name
// counts only where something is wrong.
func (i *Impact) judge(ctx context.Context, decision *Decision, accounts []string, found [][]Stand, meant func(at int) bool) {
	deciders := make([]*Decision, len(accounts))
	for n, account := range accounts {
		deciders[n] = decision.by(someone(account))
	}
	i.each(ctx, func(from, to int) {
		first := from
		for first < to && !meant(first) {
			first++
		}
		if first == to {
			return
		}
		clear(found[from:to])
		for n := range accounts {
			standOn := i.stands(i.subjects[from], i.verdict(ctx, deciders[n], i.subjects[from]))
			for at := from; at < to; at++ {
				if stand := standOn(i.subjects[at].node); n == 0 && at > from && stand == found[at-1][0] {
					found[at] = slices.Clip(found[at-1]) // as most of one template stand
				} else {
					found[at] = append(found[at], stand)
				}
			}
			if n == 0 && (found[from][0].rank() == review.Clean || i.subjects[from].release != nil) {
				break
			}
		}
	})
}

func (i *Impact) verdict(ctx context.Context, decision *Decision, s *subject) review.Verdict {
	if v, unasked := i.unasked(decision, s.object.Namespace); unasked {
		return v
	}
	if s.release != nil {
		return decision.Anew(ctx, s.release)
	}
	return decision.Verdict(ctx, s.request)
}

// unasked is the verdict, without a reason, in a namespace where no webhook is known to be asked.
func (i *Impact) unasked(decision *Decision, namespace string) (review.Verdict, bool) {
	if _, known := state.Object[*corev1.Namespace](i.state, state.Namespace, types.NamespacedName{Name: namespace}); !known {
		return review.Verdict{Kind: review.Unknown, Message: "whether its namespace is governed could not be told: Namespace " + namespace + " was not read"}, true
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
