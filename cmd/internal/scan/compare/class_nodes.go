package compare

import (
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// classNodes has the nodes of a class.
type classNodes struct {
	class   *affinityclass.Class
	isEmpty bool
	names   sets.Set[string]
}

// classNodesOf returns the classNodes of a limit, or nil unless that is exactly one class.
func (s *Side) classNodesOf(c *inventory.Cluster, l nodelimit.Limit) *classNodes {
	if l.ByNamespace || len(l.Classes) != 1 {
		return nil
	}
	class := l.Classes[0]
	if cached := s.classNodes[class]; cached != nil {
		return cached
	}

	s.classNodes[class] = &classNodes{class: class, isEmpty: c.LacksNodes(l), names: sets.New(s.Access.nodesOf(class.Name())...)}
	return s.classNodes[class]
}
