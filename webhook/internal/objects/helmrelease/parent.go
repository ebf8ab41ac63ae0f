package helmrelease

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
	"github.com/cozystack/affinityclass/webhook/internal/walk"
)

// parentage describes the parent of a release that another release deployed.
type parentage struct {
	child  bool   // the release has a parent
	class  string // the parent's class; empty if it has none
	denial *verdict.Denial
}

// findParent walks from a release to the release that deployed it. A release that represents an
// application has no parent.
func findParent(ctx context.Context, req *Request, get lineage.Getter) parentage {
	self := req.Object.object(req.Namespace)
	if self.Release.Remote || lineage.IsApplication(self) || len(self.Owners) == 0 && self.Labels[lineage.LabelFluxName] == "" {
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

func parentIn(self *lineage.Object, outcome lineage.Outcome) parentage {
	var p parentage
	var classes []string
	for _, branch := range walk.Branches(outcome) {
		if branch.Release == self {
			continue
		}
		p.child = true
		branch.Chain = branch.Chain[1:] // the release's own labels are not evidence
		if _, class := lookup.TopmostClass(branch); class != "" && !slices.Contains(classes, class) {
			classes = append(classes, class)
		}
	}
	switch len(classes) {
	case 0:
	case 1:
		p.class = classes[0]
	default:
		p.denial = parentsDiffer(classes)
	}
	return p
}

func parentDiffers(r *classref.Ref, parent string) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassOfParent, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: r.Field,
		Problem: fmt.Sprintf("%s differs from %q, the class of its parent release", r, parent),
		Fixes:   verdict.ByUser("remove the name: a child release inherits its parent's class")}
}

func parentsDiffer(classes []string) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Denied, Reason: verdict.ClassOfParent, Code: http.StatusForbidden, Cause: verdict.CauseClass, Field: verdict.OwnersField,
		Problem: fmt.Sprintf("its parent releases have different AffinityClasses (%s)", strings.Join(classes, ", ")),
		Fixes:   verdict.ByUser("give the parents the same class, or keep only one owner reference")}
}

// parentUnread is the verdict for a release whose owner could not be read.
func parentUnread(outcome lineage.Unknown) *verdict.Denial {
	d := verdict.UnreadOwner(outcome)
	if outcome.Lasting {
		d.Reason, d.Code = verdict.OwnerForbidden, http.StatusForbidden
		d.Problem = fmt.Sprintf("its owner's kind %s cannot be read by the affinity webhook", verdict.OwnerKind(outcome))
		d.Fixes = append(verdict.ByAdmin("add the kind to the chart value extraOwnerKinds"), verdict.ByUser("remove the owner reference")...)
	}
	return d
}
