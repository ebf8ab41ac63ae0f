package why

import (
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
)

// ownerTree relates the Pods and Pod templates of a scan to their owners.
type ownerTree struct {
	results []*scan.ObjectResult
	chains  map[*scan.ObjectResult]*describe.OwnerChain
	// below lists the Pods and templates that an object owns, directly or through other objects.
	below map[describe.ObjectName][]*scan.ObjectResult
}

func (e *explainer) ownerTreeOf(scanned *scan.Scan) *ownerTree {
	tree := &ownerTree{
		results: scanned.Results,
		chains:  map[*scan.ObjectResult]*describe.OwnerChain{},
		below:   map[describe.ObjectName][]*scan.ObjectResult{},
	}
	for _, s := range scanned.Results {
		request, _ := s.Review()
		chain := e.trace(subjectOf(request))
		tree.chains[s] = chain

		owners := map[describe.ObjectName]bool{} // several branches can have the same owner
		for _, branch := range chain.Branches {
			for _, hop := range branch.Hops[1:] {
				owners[hop.ObjectName] = true
			}
			for _, bypassed := range branch.Bypassed {
				owners[bypassed] = true
			}
		}
		for owner := range owners {
			tree.below[owner] = append(tree.below[owner], s)
		}
	}
	return tree
}

// passingThrough returns the objects whose lineage passes through ancestor.
func (t *ownerTree) passingThrough(ancestor *lineage.Object) (found []*scan.ObjectResult) {
	for _, s := range t.results {
		if describe.PassesThrough(t.chains[s], ancestor) {
			found = append(found, s)
		}
	}
	return found
}

// mayPassThrough returns the other objects whose owners could not be determined. A template stands for its Pods.
func (t *ownerTree) mayPassThrough(ancestor *lineage.Object) (found []*scan.ObjectResult) {
	for _, s := range t.results {
		chain := t.chains[s]
		if chain.Outcome != "Unknown" || describe.PassesThrough(chain, ancestor) {
			continue
		}

		isPodOfTemplate := !isTemplate(s) && isTemplate(s.Workload.Results[0]) // templates are listed first
		if !isPodOfTemplate {
			found = append(found, s)
		}
	}
	return found
}

// belowTemplates returns the objects that are owned by one of the items, or by a workload that descends from ancestor.
func (t *ownerTree) belowTemplates(items []Item, ancestor *lineage.Object) map[*scan.ObjectResult]bool {
	workloads := output.MapSlice(items, func(i Item) describe.ObjectName { return i.Object })
	for s, chain := range t.chains {
		if isTemplate(s) && describe.PassesThrough(chain, ancestor) {
			workloads = append(workloads, chain.Object)
		}
	}

	owned := map[*scan.ObjectResult]bool{}
	for _, workload := range workloads {
		for _, s := range t.below[workload] {
			owned[s] = true
		}
	}
	return owned
}
