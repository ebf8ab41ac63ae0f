package compare

import (
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// classState records whether an object has exactly one class, and whether that class has nodes.
type classState int

const (
	noSingleClass classState = iota // it has none or several, or only the allowed classes of its namespace limit it
	classIsEmpty
	classHasNodes // or the nodes were not read
)

// classNodes describes the nodes of an object's class. With noSingleClass, the other fields are unset.
type classNodes struct {
	state classState
	class *affinityclass.Class
	names *sets.Set[string] // a pointer, so that Details can be compared with ==
}

// includes reports whether both sides have a single class, and c has every node of other.
func (c classNodes) includes(other classNodes) bool {
	return c.state != noSingleClass && other.state != noSingleClass && c.names.IsSuperset(*other.names)
}

func (s *Side) classNodesOf(c *inventory.Cluster, l nodelimit.Limit) classNodes {
	if l.ByNamespace || len(l.Classes) != 1 {
		return classNodes{state: noSingleClass}
	}
	class := l.Classes[0]
	if cached, isCached := s.classNodes[class]; isCached {
		return cached
	}

	nodes := classNodes{state: classHasNodes, class: class, names: new(sets.New(s.Access.nodesOf(class.Name())...))}
	if c.LacksNodes(l) {
		nodes.state = classIsEmpty
	}
	s.classNodes[class] = nodes
	return nodes
}
