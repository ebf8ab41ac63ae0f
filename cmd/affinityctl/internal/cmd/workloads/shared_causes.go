package workloads

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

// sharedCauses has the causes that several workloads or releases have. They are printed once, above the table.
type sharedCauses struct {
	ofWorkloads, ofReleases []conclusion.Group
	keys                    map[conclusion.CauseKey]bool
}

// points returns what the report says about its workloads, and about its releases.
func (r *Report) points() (ofWorkloads, ofReleases []conclusion.Point) {
	for i := range r.Workloads {
		w := &r.Workloads[i]
		for _, c := range w.Points {
			ofWorkloads = append(ofWorkloads, conclusion.PointOf(w.record, c))
		}
	}
	for i := range r.Releases {
		if !r.byWorkload {
			ofReleases = append(ofReleases, r.Releases[i].points()...)
		}
	}
	return ofWorkloads, ofReleases
}

// points returns what the report says about the release itself.
func (r *Release) points() []conclusion.Point {
	points := output.MapSlice(r.ownFindings(), objectFinding.point)
	if r.Underived != "" {
		points = append(points, r.underivedPoint())
	}
	return points
}

func (r *Report) sharedCauses() sharedCauses {
	ofWorkloads, ofReleases := r.points()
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

func (f objectFinding) point() conclusion.Point {
	point := conclusion.Point{Object: f.Object}
	point.Severity = f.Severity
	point.Advice = f.About(fmt.Sprintf("%s: %s: ", f.Reason, conclusion.Name(f.Object)))
	return point
}

func (r *Release) underivedPoint() conclusion.Point {
	point := conclusion.Underived(r.Namespace, r.Name, r.Class, r.Underived)
	point.Severity = diagnose.Warning
	return point
}
