package review

import (
	"context"
	"net/http"
	"slices"

	"github.com/cozystack/affinityclass/lineage"
)

// parentage describes the parent of a release that another release deployed.
type parentage struct {
	child  bool   // the release has a parent
	class  string // the parent's class; empty if it has none
	denial *denial
}

// findParent walks from a release to the release that deployed it. A release that represents an
// application has no parent.
func (r *Reviewer) findParent(ctx context.Context, req *ReleaseRequest, get lineage.Getter) parentage {
	self := req.Object.object(req.Namespace)
	if self.Release.Remote || lineage.IsApplication(self) || len(self.Owners) == 0 && self.Labels[lineage.LabelFluxName] == "" {
		return parentage{}
	}
	outcome := lineage.Trace(ctx, self, get)
	switch outcome := outcome.(type) {
	case lineage.Unknown:
		return parentage{child: true, denial: parentUnread(outcome)}
	case lineage.Broken:
		return parentage{child: true, denial: ownerBroken(outcome, http.StatusForbidden, "remove the reference")}
	}
	return parentIn(self, outcome)
}

func parentIn(self *lineage.Object, outcome lineage.Outcome) parentage {
	var p parentage
	var classes []string
	for _, branch := range branches(outcome) {
		if branch.Release == self {
			continue
		}
		p.child = true
		branch.Chain = branch.Chain[1:] // the release's own labels are not evidence
		if _, class := topmostClass(branch); class != "" && !slices.Contains(classes, class) {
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
