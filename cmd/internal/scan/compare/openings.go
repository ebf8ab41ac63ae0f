package compare

import (
	"fmt"
	"maps"
	"slices"
)

// Opening is a set of nodes that a change opens to some namespaces. scan.Opening is its form in a report.
type Opening struct {
	Nodes      []string
	ReservedBy string // the class that reserved the nodes before the change, if any
	Namespaces []string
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
