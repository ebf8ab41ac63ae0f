package compare

import (
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// A corrector lists the parts of a change to leave out, so that one workload keeps running. Its fields before and after
// describe the cluster, was and is describe the workload, and used has the nodes that the workload could use.
//
// This file handles a change of Nodes. It leaves a node wholly unchanged, together with each class that the change adapts
// to it. To undo only a part of a renamed taint or label would open a reserved pool, or empty a class.

// keepNodes keeps the nodes that the workload loses.
func (d *corrector) keepNodes() {
	lacksNodes := d.results.HasAny(diagnose.ResultPending, diagnose.ResultPreempts)
	losesPods := d.results.HasAny(diagnose.ResultEvicted, diagnose.ResultMismatched)

	lost := sets.New[string]()
	for _, old := range d.used {
		switch edited := d.after.nodesByName[old.Name]; {
		case edited == old: // the change does not touch it
		case edited == nil && (lacksNodes || d.was.runsOn.Has(old.Name)):
			d.Add(correction.KeepNode, old.Name)
		case edited != nil && (lacksNodes || losesPods) && d.closesNode(old, edited):
			d.Add(correction.KeepNodeSpec, old.Name)
			lost.Insert(old.Name)
		}
	}
	if len(lost) == 0 {
		return
	}

	for _, class := range d.after.policies.Names() {
		if lost.HasAny(d.before.nodesOf(class)...) || lost.HasAny(d.after.nodesOf(class)...) {
			d.keepClassAndNodes(class)
		}
	}
}

// closesNode reports whether an edit can take a node from the workload.
func (d *corrector) closesNode(old, edited *corev1.Node) bool {
	// A new Pod gets the tolerations of its class if the correction already restores the namespace's access to that class.
	blocking := sets.New(constraints.Untolerated(edited, d.is.tolerations)...)
	regainsClass := d.Has(correction.KeepGrant) || d.Has(correction.KeepUnrestricted) || d.Has(correction.KeepAllowed)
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

// keepClassAndNodes keeps a class and its edited nodes as they are, if the change edits both. It reports whether it did.
func (d *corrector) keepClassAndNodes(class string) bool {
	edited, err := d.after.policies.Class(class)
	if err != nil {
		return false
	}
	kind := correction.SkipClass
	if old, err := d.before.policies.Class(class); err == nil {
		kind = correction.KeepClassSpec
		if old.CountChangedFields(edited, affinityclass.ScalesFromZero) == 0 {
			return false
		}
	}

	editsNode := false
	for _, name := range slices.Concat(d.before.nodesOf(class), d.after.nodesOf(class)) {
		was, is := d.before.nodesByName[name], d.after.nodesByName[name]
		isEdited := was != nil && is != nil && was != is
		if isEdited && (!labels.Equals(was.Labels, is.Labels) || !reflect.DeepEqual(was.Spec.Taints, is.Spec.Taints)) {
			d.Add(correction.KeepNodeSpec, name)
			editsNode = true
		}
	}
	if editsNode {
		d.Add(kind, class)
	}
	return editsNode
}

// offerToleration adds the fix for a DaemonSet that new taints take off some of its nodes. Its other Pods still fit, so
// the scan has no advice.
func (d *corrector) offerToleration() {
	if len(d.changes) == 0 {
		return
	}
	daemonNodes := d.changes[0].After.details().daemonNodes // the Pods of a DaemonSet share this
	if daemonNodes == nil {
		return
	}

	added := sets.New[string]()
	barriers := d.after.barriers(d.after.rulesOf(d.workload.Namespace))
	for _, old := range d.used {
		taint := daemonNodes.Departures[old.Name].Taint
		if taint == nil || constraints.HasTaint(old, taint.ToString()) {
			continue
		}
		for _, t := range constraints.Untolerated(d.after.nodesByName[old.Name], d.is.tolerations) {
			wouldAlsoGain := func(node *corev1.Node) bool { return d.is.selects(node) && constraints.HasTaint(node, t.ToString()) }
			isReservedForOthers := barriers[old.Name].reservedBy != ""
			if taints.MustNotTolerate(t) || isReservedForOthers || slices.ContainsFunc(d.before.nodes, wouldAlsoGain) {
				return
			}
			added.Insert(t.ToString())
		}
	}

	for _, c := range d.changes {
		if len(added) > 0 && len(c.Fixes) == 0 {
			text := "if it must stay there, first give it a toleration for " + strings.Join(sets.List(added), " and ")
			c.Fixes = []fix.Fix{{Kind: fix.AddToleration, Actor: fix.User, Text: text}}
		}
	}
}
