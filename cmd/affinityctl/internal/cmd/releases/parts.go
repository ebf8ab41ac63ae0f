package releases

import (
	"slices"

	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file gives the web UI access to the Pods and templates of the releases in a list.

// Workload is an object with Pod templates.
type Workload struct {
	Part        // the template with the worst verdict
	Missing int // Pods that its controller wants and does not have
}

// Workloads returns the workloads of the release.
func (r *Release) Workloads() []Workload {
	var found []Workload
	index := map[audit.Object]int{}
	for _, s := range r.standings {
		switch at, known := index[s.Object]; {
		case s.Path == "":
		case !known:
			index[s.Object], found = len(found), append(found, Workload{newPart(s), s.Missing})
		case slices.Index(verdictOrder, s.Verdict) > slices.Index(verdictOrder, found[at].Verdict):
			found[at].Part = newPart(s)
		}
	}
	return found
}

// HasPart reports whether match accepts the name of one of the release's Pods or workloads.
func (r *Release) HasPart(match func(name string) bool) bool {
	return slices.ContainsFunc(r.standings, func(s *audit.Standing) bool { return match(s.Object.Name) })
}
