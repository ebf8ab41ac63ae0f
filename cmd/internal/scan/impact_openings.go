package scan

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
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
		return noun + " " + bounded.JoinTruncated(names, Shown, len(names))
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

// findOpenings returns the nodes that the changes open. The State must already have the changes.
func (sc *Scanner) findOpenings(before *compare.Access, changes []Change) (found []Opening) {
	var namespaces []string
	for _, namespace := range state.Objects[*corev1.Namespace](sc.state, state.Namespace) {
		namespaces = append(namespaces, namespace.Name)
	}
	for _, change := range changes {
		if class, ok := change.Object.(*v1alpha1.AffinityClass); ok && class.Spec.Exclusive != nil {
			namespaces = append(namespaces, class.Spec.Exclusive.Namespaces...)
		}
	}

	// The allowed classes of a namespace are not known without its Tenants.
	namespaces = slices.DeleteFunc(namespaces, func(name string) bool {
		return !sc.isListed(name) || inventory.UnreadTenants(sc.state, name) != nil
	})
	slices.Sort(namespaces)

	for _, opening := range compare.FindOpenings(before, compare.NewAccess(sc.state), slices.Compact(namespaces)) {
		found = append(found, Opening(opening))
	}
	return found
}
