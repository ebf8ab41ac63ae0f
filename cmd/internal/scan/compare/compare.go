// Package compare is the sixth stage of a scan, and runs only to predict a change. It compares what the scans before
// and after the change conclude about each Pod, template and release, and reports what the change makes worse.
package compare

import (
	"cmp"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// Sides is the input of the compare stage: the cluster before and after a change.
type Sides struct {
	Before, After *Side
	Subjects      []*inventory.Subject // those to compare, as they are after the change
	// Accounts are the creators of Pods for which each side was scanned. The first stands for an arbitrary user.
	// The others are the accounts that have an exemption.
	Accounts []string
	Nodes    []inventory.NodeChange
}

// Differences is the output of the compare stage.
type Differences struct {
	Changes  []*Change // pointers, because the structs are expensive to move
	Compared int       // the number of objects
	Unread   []error   // the checks that could not be made, and that the change may affect
}

// Run compares two sides.
func Run(in Sides) *Differences {
	r := &Differences{}
	for _, s := range in.Subjects {
		r.compareSubject(&in, s)
	}

	r.compareReleases(&in)

	// A custom workload without Pods is compared by the policy that applies to it.
	for workload, is := range in.After.custom {
		r.Compared++
		was := in.Before.custom[workload]
		change := compareCustom(workload, was, is, in.Nodes)
		if change != nil {
			r.Changes = append(r.Changes, change)
		}
	}

	r.comparePlatforms(&in)
	r.addFixes(&in)
	return r
}

func (r *Differences) compareSubject(in *Sides, s *inventory.Subject) {
	// If the change replaces the subject, the earlier scan knows it as s.Before.
	stored := s.AsStored()
	was := in.Before.subjects[stored]
	is := in.After.subjects[s]
	if is == nil { // the scan after the change did not assess it
		return
	}
	if was == nil {
		was = []Assessment{absentAssessment}
	}

	// Add what only the two sides together show. It does not depend on the account.
	lost := findLostNode(s, was[0], is[0])
	doubt := cmp.Or(findDriverRisk(in, s, was[0], is[0]), findChangedDelivery(was[0], is[0]), findLostInjection(was[0], is[0]))
	var after []Assessment
	for _, assessment := range is {
		after = append(after, assessment.withLostNode(lost).withDoubt(doubt))
	}

	changes := changesByCreator(in, was, after)
	r.add(changes, s.Object, s.Path(), "running Pods stay where they are")

	unread := in.After.unread[s]
	// Report volumes that could not be checked. If that was so before the change too, report them only if the
	// object's result changes.
	wasUnread := in.Before.unread[stored] != nil
	mayMatter := !wasUnread || len(changes) > 0
	if unread != nil && mayMatter {
		r.Unread = append(r.Unread, advise.GapError(diagnose.Gap{Check: diagnose.CheckVolumes, Err: unread}))
	}
}

func (r *Differences) compareReleases(in *Sides) {
	compareRelease := func(object inventory.Object) {
		was := cmp.Or(in.Before.releases[object], absentAssessment)
		is := cmp.Or(in.After.releases[object], absentAssessment)
		changes := changesByCreator(in, []Assessment{was}, []Assessment{is})
		r.add(changes, object, "", "Flux upgrades the release if its chart receives the class")
	}

	for object := range in.After.releases {
		compareRelease(object)
	}
	for object := range in.Before.releases {
		if _, stays := in.After.releases[object]; !stays {
			compareRelease(object)
		}
	}
}

// add counts one object, and records its changes. It completes each Change in place. editEffect is the text that
// says what follows if only the fields of the object's class change.
func (r *Differences) add(changes []*Change, object inventory.Object, path, editEffect string) {
	r.Compared++
	for _, c := range changes {
		c.Object = object
		c.Path = path
		c.explain(editEffect)
		r.Changes = append(r.Changes, c)
	}
}

// changesByCreator returns the changes for one object: first the change for an arbitrary creator,
// then one for each exempt account whose outcome differs. before and after each have either one Assessment
// for each account, or a single one that applies to all accounts.
func changesByCreator(in *Sides, before, after []Assessment) (found []*Change) {
	accounts := in.Accounts
	changeFor := func(account int) Change {
		c := Change{Before: before[min(account, len(before)-1)], After: after[min(account, len(after)-1)]}

		c.compareConflicts()
		c.compareRoom()
		c.compareReach(in.Nodes)
		return c
	}

	anyone := changeFor(0)
	for account := 1; account < max(len(before), len(after)); account++ {
		c := changeFor(account)
		isLikeAnyone := c.Before.equivalent(&anyone.Before) && c.After.equivalent(&anyone.After)
		switch {
		case !c.mayDiffer(): // the account is not affected
			anyone.Unless = append(anyone.Unless, accounts[account])
		case isLikeAnyone: // the Change for an arbitrary creator covers it
		default: // it is affected in another way, so it gets a Change of its own
			anyone.Unless = append(anyone.Unless, accounts[account])
			c.Creator = accounts[account]
			found = append(found, new(c))
		}
	}

	if !anyone.mayDiffer() {
		return found
	}
	return append([]*Change{new(anyone)}, found...)
}
