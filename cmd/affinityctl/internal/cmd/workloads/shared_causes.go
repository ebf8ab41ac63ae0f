package workloads

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
)

// sharedCauses has the causes that several workloads or releases have. They are printed once, above the table.
type sharedCauses struct {
	ofWorkloads, ofReleases []conclusion.Group
	keys                    map[conclusion.CauseKey]bool
}

func (r *Report) sharedCauses() sharedCauses {
	var ofWorkloads, ofReleases []conclusion.Point
	for i := range r.Workloads {
		w := &r.Workloads[i]
		for _, c := range w.Points {
			ofWorkloads = append(ofWorkloads, conclusion.PointOf(w.record, c))
		}
	}
	for i := range r.Releases {
		if one := &r.Releases[i]; !r.byWorkload {
			ofReleases = append(ofReleases, output.MapSlice(one.ownFindings(), ObjectFinding.point)...)
			if one.Underived != "" {
				ofReleases = append(ofReleases, one.underivedPoint())
			}
		}
	}

	keys := map[conclusion.CauseKey]bool{}
	keepShared := func(points []conclusion.Point) []conclusion.Group {
		groups := slices.DeleteFunc(conclusion.GroupByCause(points), func(g conclusion.Group) bool { return len(g) == 1 })
		for _, g := range groups {
			keys[g[0].Key()] = true
		}
		return groups
	}
	return sharedCauses{keepShared(ofWorkloads), keepShared(ofReleases), keys}
}

func (s sharedCauses) text(width int) string {
	if len(s.keys) == 0 {
		return ""
	}
	return "\n" + strings.Join(conclusion.Entries(s.ofWorkloads, width), "") + conclusion.Statements(s.ofReleases, width) + "\n"
}

func (f ObjectFinding) point() conclusion.Point {
	point := conclusion.Point{Object: f.Object}
	point.Advice = advise.Advice{Problem: fmt.Sprintf("%s: %s: %s", f.Reason, conclusion.Name(f.Object), f.Problem), Fixes: f.Fixes}
	return point
}

func (r *Release) underivedPoint() conclusion.Point {
	return conclusion.Underived(r.Namespace, r.Name, r.Class, r.Underived)
}
