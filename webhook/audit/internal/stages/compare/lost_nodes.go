package compare

import (
	"reflect"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file corrects a change of Nodes. It keeps a node whole, together with each class that the change adapts to it.
// To undo only a part of a renamed taint or label would open a reserved pool, or empty a class.

const keepNodeText = "do not change node NAMES"

// keepNodes keeps the nodes that the workload loses.
func (d *difference) keepNodes() {
	lacksNodes := d.results.HasAny(diagnose.ResultPending, diagnose.ResultPreempts)
	losesPods := d.results.HasAny(diagnose.ResultEvicted, diagnose.ResultMismatched)

	lost := sets.New[string]()
	for _, old := range d.used {
		switch edited := d.after.nodesByName[old.Name]; {
		case edited == old:
		case edited == nil && (lacksNodes || d.was.runsOn.Has(old.Name)):
			d.add("keep node NAMES", old.Name)
		case edited != nil && (lacksNodes || losesPods) && d.closesNode(old, edited):
			d.add(keepNodeText, old.Name, fix.Uncordon)
			lost.Insert(old.Name)
		}
	}
	if len(lost) == 0 {
		return
	}

	for _, class := range d.after.policies.Names() {
		if lost.HasAny(d.before.nodesOf(class)...) || lost.HasAny(d.after.nodesOf(class)...) {
			d.keepWithNodes(class)
		}
	}
}

// closesNode reports whether an edit can take a node from the workload.
func (d *difference) closesNode(old, edited *corev1.Node) bool {
	// A new Pod gets the tolerations of its class once the other steps let it use that class.
	blocking := sets.New(constraints.Untolerated(edited, d.is.tolerations)...)
	regainsClass := slices.Contains(d.replaces, fix.GrantClass) || slices.Contains(d.replaces, fix.AllowClass)
	if class, err := d.after.policies.Class(d.was.class); err == nil && regainsClass {
		blocking = blocking.Intersection(sets.New(taints.Blocking(class, edited)...))
	}
	gainsTaint := slices.ContainsFunc(edited.Spec.Taints, func(taint corev1.Taint) bool {
		evicts := taint.Effect == corev1.TaintEffectNoExecute && d.results.Has(diagnose.ResultEvicted)
		return (evicts || blocking.Has(taint)) && !constraints.HasTaint(old, taint.ToString())
	})

	// Volumes and spreads depend on labels too, so every lost label counts.
	losesLabel := !labels.SelectorFromValidatedSet(old.Labels).Matches(labels.Set(edited.Labels))
	stopsMatching := d.was.selects(old) && !d.was.selects(edited)
	isCordoned := edited.Spec.Unschedulable && !old.Spec.Unschedulable
	return gainsTaint || losesLabel || stopsMatching || isCordoned
}

// keepWithNodes keeps a class and all its nodes as they are, and reports whether the change edits both.
func (d *difference) keepWithNodes(class string) bool {
	edited, err := d.after.policies.Class(class)
	if err != nil {
		return false
	}
	text := "do not create class NAMES"
	if old, err := d.before.policies.Class(class); err == nil {
		text = "do not change class NAMES"
		if reflect.DeepEqual(old.Scheduling(), edited.Scheduling()) && slices.Equal(old.ExclusiveTaints(), edited.ExclusiveTaints()) {
			return false
		}
	}

	editsNode := false
	for _, name := range slices.Concat(d.before.nodesOf(class), d.after.nodesOf(class)) {
		was, is := d.before.nodesByName[name], d.after.nodesByName[name]
		if was != is && was != nil && is != nil && (!labels.Equals(was.Labels, is.Labels) || !reflect.DeepEqual(was.Spec.Taints, is.Spec.Taints)) {
			d.add(keepNodeText, name)
			editsNode = true
		}
	}
	if editsNode {
		d.add(text, strconv.Quote(class))
	}
	return editsNode
}
