package why

import (
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// ownerTree relates the Pods and Pod templates of a scan to their owners.
type ownerTree struct {
	standings []*audit.Standing
	chains    map[*audit.Standing]*lineagecmd.Report
	// below lists the Pods and templates that an object owns, directly or through other objects.
	below map[lineagecmd.ObjectName][]*audit.Standing
}

func (e *explainer) ownerTreeOf(scan *audit.Scan) *ownerTree {
	tree := &ownerTree{
		standings: scan.Standings,
		chains:    map[*audit.Standing]*lineagecmd.Report{},
		below:     map[lineagecmd.ObjectName][]*audit.Standing{},
	}
	for _, s := range scan.Standings {
		request, _ := s.Review()
		chain := e.trace(subjectOf(request))
		tree.chains[s] = chain

		owners := map[lineagecmd.ObjectName]bool{} // several branches can have the same owner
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

// belowTemplates returns the objects that are owned by one of the items, or by a workload that descends from ancestor.
func (t *ownerTree) belowTemplates(items []Item, ancestor *lineage.Object) map[*audit.Standing]bool {
	var workloads []lineagecmd.ObjectName
	for i := range items {
		workloads = append(workloads, items[i].Object)
	}
	for s, chain := range t.chains {
		if isTemplate(s) && lineagecmd.PassesThrough(chain, ancestor) {
			workloads = append(workloads, chain.Object)
		}
	}

	owned := map[*audit.Standing]bool{}
	for _, workload := range workloads {
		for _, s := range t.below[workload] {
			owned[s] = true
		}
	}
	return owned
}
