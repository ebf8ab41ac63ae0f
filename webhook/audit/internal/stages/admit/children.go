package admit

import (
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// The templates of an operator's resource stand for the workloads that it controls. This file gives those templates
// the class that the workloads name, so that they get the same verdict as their Pods.

// annotatedChildren maps an operator's resource to one of the workloads that it controls, if all of them have the same
// class annotation. Otherwise it is not known which template belongs to which class.
func annotatedChildren(in *inventory.Inventory) map[owners.Key]*lineage.Object {
	children := map[owners.Key]*lineage.Object{}
	for _, t := range in.Workloads {
		if !t.Controlled || !namedclass.CountsWhenOwned(t.Owner) {
			continue
		}
		above := in.ControllersAbove(t.Owner.Namespace, t.Owner.Owners)
		if len(above) == 0 || workload.Path(above[0].Owner.GroupKind) != "" {
			continue
		}

		key := above[0].Key()
		sibling, hasSibling := children[key]
		switch {
		case !hasSibling:
			children[key] = t.Owner
		case sibling == nil || ownChoice(sibling) != ownChoice(t.Owner):
			children[key] = nil
		case t.Owner.String() < sibling.String(): // the result must not depend on the order of the map
			children[key] = t.Owner
		}
	}
	return children
}

// ownChoice returns what an object's own annotation says, in a form that can be compared with that of another object.
func ownChoice(object *lineage.Object) namedclass.Choice {
	return namedclass.Find(object.Annotations, namedclass.Chain{})
}

// withChild returns a copy of a template that has its entry of annotatedChildren. It returns any other subject unchanged.
func withChild(s *inventory.Subject, children map[owners.Key]*lineage.Object) *inventory.Subject {
	if s.Request.Template == nil {
		return s
	}
	child := children[owners.KeyOf(s.Request.Template.Owner)]
	if child == nil || ownChoice(child) == (namedclass.Choice{}) {
		return s
	}

	copied := *s
	copied.Request = new(*s.Request)
	copied.Request.Template = new(*s.Request.Template)
	copied.Request.Template.Child = child
	return &copied
}
