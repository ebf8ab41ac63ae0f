package compare

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
)

// Opening is a set of nodes that some namespaces may use after a change, and could not use before. Either an exclusive
// class reserved the nodes for other namespaces, or the nodes were outside the allowed classes of these.
type Opening struct {
	// Nodes is sorted. It is empty for a reserved class that has no known node.
	Nodes []string `json:"nodes,omitempty"`
	// ReservedBy is the class whose reservation kept the namespaces off the nodes. It is empty if their
	// allowed classes did.
	ReservedBy string `json:"reservedBy,omitempty"`
	// Namespaces is sorted. It includes the prefixes and missing namespaces that a changed class lists.
	Namespaces []string `json:"namespaces"`
}

// String describes the Opening in a sentence without a capital letter or a full stop.
func (o Opening) String() string {
	list := func(noun string, names []string) string {
		if len(names) > 1 {
			noun += "s"
		}
		return noun + " " + bounded.JoinTruncated(names, advise.MaxNames, len(names))
	}

	if o.ReservedBy == "" {
		return "the change opens " + list("node", o.Nodes) + " to the restricted " + list("namespace", o.Namespaces)
	}
	nodes := "nodes"
	if len(o.Nodes) > 0 {
		nodes = list("node", o.Nodes)
	}
	return "the change opens the reserved " + nodes + " of class " + o.ReservedBy + " to " + list("namespace", o.Namespaces)
}

// FindOpenings returns the nodes from which the policy keeps the namespaces less strictly after a change. It
// groups the namespaces that gain the same nodes. A node that the change creates or deletes does not count.
//
// A name need not be that of an existing namespace, and can be a prefix such as "preview-*".
func FindOpenings(before, after *Access, namespaces []string) (found []Opening) {
	// Most namespaces have the same rules, so the nodes are compared once for each pair of rules.
	positionsByRules := map[string][]int{} // in found
	for _, namespace := range namespaces {
		was, is := before.rulesOf(namespace), after.rulesOf(namespace)
		if after.namespaces[namespace] == nil {
			is.onReserved = podDenied // a future namespace may be in deny mode, where every installation enforces a reservation
		}
		if before.namespaces[namespace] == nil {
			was.onReserved = max(was.onReserved, is.onReserved)
		}

		key := fmt.Sprint(was, is)
		positions, known := positionsByRules[key]
		if !known {
			for _, opening := range compareRules(before, after, was, is) {
				if !slices.ContainsFunc(found, opening.hasSameNodes) {
					found = append(found, opening)
				}
				positions = append(positions, slices.IndexFunc(found, opening.hasSameNodes))
			}
			positionsByRules[key] = positions
		}

		for _, i := range positions {
			found[i].Namespaces = append(found[i].Namespaces, namespace)
		}
	}
	return found
}

func (o Opening) hasSameNodes(other Opening) bool {
	return o.ReservedBy == other.ReservedBy && slices.Equal(o.Nodes, other.Nodes)
}

// compareRules returns the Openings, without Namespaces, for a namespace whose rules change from was to is.
func compareRules(before, after *Access, was, is nodeRules) (found []Opening) {
	opened := map[string][]string{} // node names, by the class that reserved them
	earlier := before.barriers(was)
	for node, now := range after.barriers(is) {
		if old := earlier[node]; now.isWeakerThan(old) {
			opened[old.reservedBy] = append(opened[old.reservedBy], node)
		}
	}

	// A pool that is scaled to zero has no node to compare, but its next node would be open.
	for _, class := range was.reserved {
		isLifted := was.onReserved != podAdmitted && !slices.Contains(is.reserved, class)
		mayReach := is.outsideAllowed < was.onReserved || slices.Contains(is.allowed, class)
		if isLifted && mayReach && len(before.nodesOf(class)) == 0 {
			opened[class] = nil
		}
	}

	for _, class := range slices.Sorted(maps.Keys(opened)) {
		slices.Sort(opened[class])
		found = append(found, Opening{Nodes: opened[class], ReservedBy: class})
	}
	return found
}
