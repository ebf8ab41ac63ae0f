package helmrelease

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// parentage describes the parent of a release that another release deployed.
type parentage struct {
	child  bool   // the release has a parent
	class  string // the parent's class; empty if it has none
	denial *verdict.Denial
}

// findParent walks from a release to the release that deployed it. A release has no parent if it
// represents an application, or if it deploys to another cluster (Remote).
func findParent(ctx context.Context, req *Request, get lineage.Getter) parentage {
	self := req.Object.object(req.Namespace)
	mayHaveParent := len(self.Owners) > 0 || self.Labels[lineage.LabelFluxName] != ""
	if self.Release.Remote || lineage.IsApplication(self) || !mayHaveParent {
		return parentage{}
	}

	outcome := lineage.Trace(ctx, self, get)
	switch outcome := outcome.(type) {
	case lineage.Unknown:
		return parentage{child: true, denial: parentUnread(outcome)}
	case lineage.Broken:
		return parentage{child: true, denial: verdict.BrokenOwner(outcome, http.StatusForbidden, "remove the reference")}
	}
	return parentIn(self, outcome)
}

// parentIn returns the parentage that a completed walk from the release self shows.
func parentIn(self *lineage.Object, outcome lineage.Outcome) parentage {
	var parent parentage
	var classes []string
	for _, branch := range lineage.Branches(outcome) {
		if branch.Release == self {
			continue // there is no release above it on this branch
		}

		parent.child = true
		branch.Chain = branch.Chain[1:] // drop the release itself: its own labels do not show its parent's class
		_, class := policy.TopmostClass(branch)
		if class != "" && !slices.Contains(classes, class) {
			classes = append(classes, class)
		}
	}

	switch {
	case len(classes) == 1:
		parent.class = classes[0]
	case len(classes) > 1:
		parent.denial = conflictingParents(classes)
	}
	return parent
}

// parentDiffers is the denial for a child that names another class than its parent has.
func parentDiffers(r *classref.Ref, parent string) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassOfParent, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: r.Field,
		Problem: fmt.Sprintf("%s differs from %q, the class of its parent release", r, parent),
		Fixes:   verdict.ByUser("remove the name: a child release inherits its parent's class")}
}

// conflictingParents is the denial for a child of several releases that have different classes.
func conflictingParents(classes []string) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassOfParent, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: verdict.OwnersField,
		Problem: fmt.Sprintf("its parent releases have different AffinityClasses (%s)", strings.Join(classes, ", ")),
		Fixes:   verdict.ByUser("give the parents the same class, or keep only one owner reference")}
}

// parentUnread is the verdict for a release whose owner could not be read.
func parentUnread(outcome lineage.Unknown) *verdict.Denial {
	d := verdict.UnreadOwner(outcome)
	if outcome.Lasting { // the read is forbidden or the kind is not served, so a retry would not help
		d.Reason = verdict.OwnerForbidden
		d.Code = http.StatusForbidden
		d.Problem = fmt.Sprintf("its owner's kind %s cannot be read by the affinity webhook", verdict.OwnerKind(outcome))
		d.Fixes = append(verdict.ByAdmin("add the kind to the chart value extraOwnerKinds"), verdict.ByUser("remove the owner reference")...)
	}
	return d
}
