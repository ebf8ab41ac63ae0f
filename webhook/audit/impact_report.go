package audit

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ImpactReport is what a change would do, with its JSON.
type ImpactReport struct {
	Summary   ImpactSummary  `json:"summary"`
	Namespace string         `json:"namespace,omitempty"` // the one that was read; empty for all
	Changes   []ImpactChange `json:"changes"`             // sorted by release and object
	Notes     []string       `json:"notes,omitempty"`     // what was not read
}

// ImpactSummary counts Pods, Pod templates and releases.
type ImpactSummary struct {
	Judged  int `json:"judged"`
	Worse   int `json:"worse"`   // refused, warned about or outside their class by the change
	Other   int `json:"other"`   // changed in another way, mostly for the better
	Unknown int `json:"unknown"` // of which it could not be told
}

// ImpactChange is another verdict on an object, or one that could not be told.
type ImpactChange struct {
	Release string `json:"release"` // namespace/name; empty for none
	Object  Object `json:"object"`
	Path    string `json:"path,omitempty"` // of the Pod template
	// Creator is set where it is so only if this account creates the Pod.
	Creator string `json:"creator,omitempty"`
	// Unless are accounts whom an exemption names, and for whom it is not so.
	Unless []string `json:"unless,omitempty"`
	Before Stand    `json:"before"`
	After  Stand    `json:"after"`
}

// Stand is how an object stands to the policy.
type Stand struct {
	Verdict review.Kind   `json:"verdict"`
	Reason  review.Reason `json:"reason,omitempty"` // empty where no webhook is asked
	Code    int32         `json:"code"`
	Class   string        `json:"class"`
	Outside bool          `json:"outside"` // it runs on a node outside its class
	Message string        `json:"message,omitempty"`

	Release *lineage.Object `json:"-"` // accepted as its own; nil for none
}

func (s *Stand) rank() review.Rank { return review.RankOf(s.Verdict, s.Message) }

// same says whether a verdict is no other one: of what passes without a word nobody asks why.
func (s *Stand) same(after *Stand) bool {
	return s.rank() == after.rank() && s.Outside == after.Outside && (s.rank() == review.Clean || s.Reason == after.Reason)
}

// worse says whether an object is worse off afterwards.
func (c *ImpactChange) worse() bool {
	return c.After.rank() > c.Before.rank() || c.After.Outside && !c.Before.Outside
}

func (c *ImpactChange) unknown() bool {
	return c.Before.rank() == review.Untold || c.After.rank() == review.Untold
}

func (i *Impact) report(accounts []string, before, after [][]Stand) *ImpactReport {
	r := &ImpactReport{Changes: []ImpactChange{}, Notes: i.notes}
	r.Summary.Judged = len(i.subjects)
	var changes []*ImpactChange // which are large, and dear to move
	for at, s := range i.subjects {
		if was := before[at]; &was[0] == &after[at][0] && len(was) == 1 && was[0].rank() != review.Untold {
			continue // as most: it was not judged again
		}
		for _, change := range byCreator(accounts, before[at], after[at]) {
			change.Object, change.Release = s.object, nameOf(cmp.Or(change.After.Release, change.Before.Release))
			if s.request != nil && s.request.Template != nil {
				change.Path = s.request.Template.Path
			}
			changes = append(changes, &change)
		}
	}
	slices.SortStableFunc(changes, func(a, b *ImpactChange) int {
		return cmp.Or(cmp.Compare(a.Release, b.Release), cmp.Compare(a.Object.Namespace, b.Object.Namespace),
			cmp.Compare(a.Object.Kind, b.Object.Kind), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	r.Changes = slices.Grow(r.Changes, len(changes))
	for _, change := range changes {
		r.add(*change)
	}
	return r
}

// byCreator are the changes of one object: the first for anybody who may create it, then those
// that are others for an account which exemptions name. Of a Stand that is alone all are alike.
func byCreator(accounts []string, before, after []Stand) (found []ImpactChange) {
	of := func(n int) ImpactChange {
		return ImpactChange{Before: before[min(n, len(before)-1)], After: after[min(n, len(after)-1)]}
	}
	anyone := of(0)
	for n := 1; n < max(len(before), len(after)); n++ {
		c := of(n)
		switch {
		case !c.changes():
			anyone.Unless = append(anyone.Unless, accounts[n])
		case !c.Before.same(&anyone.Before) || !c.After.same(&anyone.After):
			c.Creator = accounts[n]
			found = append(found, c)
			anyone.Unless = append(anyone.Unless, accounts[n])
		}
	}
	if anyone.changes() {
		found = slices.Insert(found, 0, anyone)
	}
	return found
}

// changes says whether the verdict is another one, or may be.
func (c *ImpactChange) changes() bool { return !c.Before.same(&c.After) || c.unknown() }

func (r *ImpactReport) add(change ImpactChange) {
	switch {
	case change.unknown():
		r.Summary.Unknown++
	case change.worse():
		r.Summary.Worse++
	default:
		r.Summary.Other++
	}
	r.Changes = append(r.Changes, change)
}

// OK says whether nothing gets worse, and all of it could be told.
func (r *ImpactReport) OK() bool { return r.Summary.Worse+r.Summary.Unknown+len(r.Notes) == 0 }
