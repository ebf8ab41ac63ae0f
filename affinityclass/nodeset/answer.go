package nodeset

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Answer is the result of a subset check: Inside, Outside or Unproven.
type Answer interface{ answer() }

// Inside means that every node of the inner set is in the outer set.
type Inside struct{}

// Outside means that the inner set has a node that is not in the outer set. Witness is an example.
type Outside struct{ Witness Witness }

// Unproven means that the check used up Budget before reaching a result.
type Unproven struct{}

func (Inside) answer()   {}
func (Outside) answer()  {}
func (Unproven) answer() {}

// Witness is an example node that is in the inner set but not in the outer set. It has the fewest
// labels possible. If Budget ran out during the search for a smaller one, up to a quarter of Budget
// more is spent on removing unnecessary labels.
type Witness struct {
	// Labels holds all labels of the node. They are valid, and there may be none.
	Labels map[string]string
	// Name is the node's name, or empty if any name will do.
	Name string
}

// maxShownLabels limits the labels that String prints. A Pod can require thousands.
const maxShownLabels = 32

// String returns key=value pairs sorted by key, preceded by metadata.name if the name matters. It
// returns "no labels" for an empty witness.
func (w Witness) String() string {
	var parts []string
	if w.Name != "" {
		parts = append(parts, nodeNameField+"="+w.Name)
	}
	for i, key := range slices.Sorted(maps.Keys(w.Labels)) {
		if i == maxShownLabels {
			return fmt.Sprintf("%s and %d labels more", strings.Join(parts, ", "), len(w.Labels)-i)
		}
		parts = append(parts, key+"="+w.Labels[key])
	}
	if len(parts) == 0 {
		return "no labels"
	}
	return strings.Join(parts, ", ")
}
