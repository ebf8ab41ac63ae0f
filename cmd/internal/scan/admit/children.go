package admit

import (
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
)

// An operator's custom resource can hold Pod templates, and control workloads such as StatefulSets, its children. A scan
// evaluates those templates in place of the children. A child can name a class in its own annotation, so this file gives
// the templates that class. They then get the same verdict as the child's Pods.

// annotatedChildren maps an operator's resource to one of the workloads that it controls, if all of them have the same
// childChoice. Otherwise the entry is nil, because it is not known which template belongs to which class.
func annotatedChildren(in *inventory.Inventory) map[owners.Key]*inventory.Controller {
	children := map[owners.Key]*inventory.Controller{}
	for _, t := range in.Workloads {
		if !t.Controlled || !namedclass.CountsWhenOwned(t.Owner) {
			continue
		}
		above := in.ControllersAbove(t.Owner.Namespace, t.Owner.Owners)
		if len(above) == 0 {
			continue
		}
		parent := above[0]
		if isBuiltIn := workload.Path(parent.Owner.GroupKind) != ""; isBuiltIn {
			continue
		}

		key := parent.Key()
		sibling, hasSibling := children[key]
		switch {
		case !hasSibling:
			children[key] = t
		case sibling == nil || ownChoice(sibling, parent.Owner) != ownChoice(t, parent.Owner): // the children disagree
			children[key] = nil
		case t.Owner.String() < sibling.Owner.String(): // the result must not depend on the order of the map
			children[key] = t
		}
	}
	return children
}

// childChoice is what a controlled workload contributes to the choice of its class.
type childChoice struct {
	annotation namedclass.Choice
	// ignoresParent is true if the class of the operator's resource does not apply to the child because it is a node
	// agent: a DaemonSet whose Pods have hostNetwork or a hostPath volume.
	ignoresParent bool
}

func ownChoice(child *inventory.Controller, parent *lineage.Object) childChoice {
	choice := childChoice{annotation: namedclass.Find(child.Owner.Annotations, namedclass.Chain{})}
	if child.Daemon != nil && child.Daemon.Pod.MayBeNodeAgent() {
		chain := namedclass.ChainOf(child.Owner, parent)
		chain.Host = true
		choice.ignoresParent = namedclass.Find(child.Daemon.Pod.Metadata.Annotations, chain).Owner != parent
	}
	return choice
}

// withChild returns a copy of a template that has its entry of annotatedChildren. It returns any other subject unchanged.
func withChild(s *inventory.Subject, children map[owners.Key]*inventory.Controller) *inventory.Subject {
	if s.Request.Template == nil {
		return s
	}
	child := children[owners.KeyOf(s.Request.Template.Owner)]
	if child == nil {
		return s
	}
	choice := ownChoice(child, s.Request.Template.Owner)
	if choice == (childChoice{}) {
		return s
	}

	copied := *s
	copied.Request = new(*s.Request)
	copied.Request.Template = new(*s.Request.Template)
	copied.Request.Template.Child = child.Owner
	copied.Request.Pod.Spec.Host = choice.ignoresParent
	return &copied
}
