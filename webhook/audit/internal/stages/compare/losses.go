package compare

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/review"
)

// difference finds what a change takes from one workload, and adds the steps that keep it to a correction.
type difference struct {
	*correction
	*harm
	workload      inventory.Object
	was, is       *footprint
	before, after *Access
	used          []*corev1.Node // the nodes that it can use before the change
}

// keepLosses adds a step for everything that a workload uses and that the change takes away.
func (c *correction) keepLosses(in *Input, workload inventory.Object, h *harm) {
	d := difference{
		correction: c, harm: h, workload: workload,
		was: in.Before.footprints[workload], is: in.After.footprints[workload],
		before: in.Before.Access, after: in.After.Access,
	}
	if d.was == nil || d.is == nil { // a new workload has nothing to keep
		return
	}
	d.used = slices.DeleteFunc(slices.Clone(d.before.nodes), func(node *corev1.Node) bool { return !d.was.uses(node) })

	if class, err := d.before.policies.Class(cmp.Or(d.was.class, d.is.class)); err == nil {
		d.keepClass(class)
	}
	for _, class := range d.was.limit.Classes {
		if slices.ContainsFunc(d.used, class.Has) {
			d.keepClass(class)
		}
	}
	d.keepChoiceOfClass()
	d.keepReservedNodes()
	d.keepExemptions()

	for _, node := range in.Nodes {
		if node.Before != nil && d.was.uses(node.Before) {
			d.keepNode(node.Before, d.after.nodesByName[node.Before.Name])
		}
	}
}

// keepClass keeps a class, the permission to name it, its nodes and its tolerations.
func (d *difference) keepClass(old *affinityclass.Class) {
	name, namespace := old.Name(), d.workload.Namespace
	edited, err := d.after.policies.Class(name)
	if err != nil {
		d.add("keep class NAMES", strconv.Quote(name), fix.CreateClass)
		return
	}

	// An allow-list also grants reserved nodes, so it must not get a class that the namespace could not use before.
	couldUse := d.before.policies.Tenancy(namespace).Allows(name) && !slices.Contains(d.before.rulesOf(namespace).reserved, name)
	if tenancy := d.after.policies.Tenancy(namespace); couldUse && !tenancy.Allows(name) && !tenancy.Missing {
		d.add("allow class NAMES in "+classref.AllowListOf(namespace, tenancy), strconv.Quote(name), fix.AllowClass)
	}
	if encodeSelector(old) != encodeSelector(edited) {
		d.keepMembers(old, edited)
	}
	if !d.was.limit.Fence {
		for _, taint := range lostTolerations(old, edited) {
			d.add(fmt.Sprintf("keep the toleration of NAMES in class %q", name), taint, fix.TolerateInClass)
		}
	}
}

// keepMembers keeps the zones or nodes that a class loses with a new selector.
func (d *difference) keepMembers(old, edited *affinityclass.Class) {
	// A verdict depends on the selector itself, whichever nodes exist.
	members := sets.New(d.after.nodesOf(edited.Name())...)
	if len(members) == 0 || d.violations.HasAny(review.ContractBroken, review.FenceBroken) {
		d.add("keep the selector of class NAMES", strconv.Quote(old.Name()))
		return
	}

	zones := sets.New[string]()
	for name := range members {
		zones.Insert(d.after.nodesByName[name].Labels[corev1.LabelTopologyZone])
	}
	for _, node := range d.used {
		if !old.Has(node) || edited.Has(node) || members.Has(node.Name) {
			continue
		}
		if zone := node.Labels[corev1.LabelTopologyZone]; zone != "" && !zones.Has(zone) {
			d.add(fmt.Sprintf("keep zone NAMES in class %q", old.Name()), zone)
		} else {
			d.add(fmt.Sprintf("keep node NAMES in class %q", old.Name()), node.Name)
		}
	}
}

// keepChoiceOfClass keeps the default or the annotation that gives the workload its class.
func (d *difference) keepChoiceOfClass() {
	class, namespace := d.was.class, d.workload.Namespace
	settings, _ := d.after.policies.Namespace(namespace)
	if class == "" || class == d.is.class || settings.Mode == "" {
		return
	}

	oldSettings, _ := d.before.policies.Namespace(namespace)
	losesDefault := d.before.policies.Tenancy(namespace).Default == class && d.after.policies.Tenancy(namespace).Default != class
	if losesDefault {
		d.add(fmt.Sprintf("keep %q as the default class for namespace NAMES", class), namespace)
	} else if settings == oldSettings && len(d.steps) == 0 {
		d.add(keepNamedClass, strconv.Quote(class))
	}
}

// keepNamedClass is the only step that needs no admin.
const keepNamedClass = "keep the moved workload in class NAMES"

// keepReservedNodes keeps the access to nodes that become reserved for others. A grant opens the whole pool, so it
// is only for a workload that has the class, or that runs there and could return.
func (d *difference) keepReservedNodes() {
	namespace := d.workload.Namespace
	closedBefore := d.before.rulesOf(namespace).reserved
	for _, class := range d.after.rulesOf(namespace).reserved {
		needed := slices.DeleteFunc(slices.Clone(d.after.nodesOf(class)), func(node string) bool {
			return !d.was.runsOn.Has(node) || len(constraints.Untolerated(d.after.nodesByName[node], d.was.tolerations)) > 0
		})
		hasClass := class == cmp.Or(d.was.class, d.is.class)
		wasListed := slices.Contains(d.before.policies.Tenancy(namespace).ListedBy, class)
		wasAllowed := slices.Contains(d.before.policies.Tenancy(namespace).Allowed, class)

		switch {
		case slices.Contains(closedBefore, class):
			for node := range sets.New(needed...).Delete(d.before.nodesOf(class)...) {
				d.add(fmt.Sprintf("keep node NAMES out of class %q", class), node)
			}
		case !hasClass && len(needed) == 0:
		case wasListed:
			d.add(fmt.Sprintf("keep NAMES in %s of class %q", classref.GrantField, class), namespace, fix.GrantClass)
		case wasAllowed && !d.after.policies.Tenancy(namespace).Allows(class): // keepClass restores that grant
		default:
			d.add(fmt.Sprintf("add NAMES to %s of class %q", classref.GrantField, class), namespace, fix.GrantClass)
		}
	}
}

func (d *difference) keepExemptions() {
	for _, old := range d.before.policies.Exemptions() {
		isSame := func(e *affinityclass.Exemption) bool { return reflect.DeepEqual(e.Spec(), old.Spec()) }
		if d.wasExempt && !slices.ContainsFunc(d.after.policies.Exemptions(), isSame) {
			d.add("keep AffinityExemption NAMES as it is", old.Name(), fix.Exempt)
		}
	}
}

// keepNode keeps a node usable. edited is nil if the change deletes the node.
func (d *difference) keepNode(old, edited *corev1.Node) {
	lacksNodes := d.results.HasAny(diagnose.ResultPending, diagnose.ResultPreempts)
	losesPods := d.results.HasAny(diagnose.ResultEvicted, diagnose.ResultMismatched)
	if edited == nil {
		if lacksNodes || d.was.runsOn.Has(old.Name) {
			d.add("keep node NAMES", old.Name)
		}
		return
	}
	if !lacksNodes && !losesPods {
		return
	}

	if lacksNodes && edited.Spec.Unschedulable && !old.Spec.Unschedulable {
		d.add("do not cordon node NAMES", old.Name, fix.Uncordon)
	}

	// A new Pod gets the tolerations of its class once the other steps let it use that class.
	blocking := sets.New(constraints.Untolerated(edited, d.is.tolerations)...)
	if class, err := d.after.policies.Class(d.was.class); err == nil {
		blocking = blocking.Intersection(sets.New(taints.Blocking(class, edited)...))
	}
	for _, taint := range edited.Spec.Taints {
		evicts := taint.Effect == corev1.TaintEffectNoExecute && d.results.Has(diagnose.ResultEvicted)
		if (evicts || blocking.Has(taint)) && !constraints.HasTaint(old, taint.ToString()) {
			d.add("do not add the taint "+taint.ToString()+" to node NAMES", old.Name)
		}
	}

	// Volumes and spreads depend on labels too, so every lost label counts.
	losesLabel := !labels.SelectorFromValidatedSet(old.Labels).Matches(labels.Set(edited.Labels))
	if losesLabel || d.was.selects(old) && !d.was.selects(edited) {
		d.add("keep the labels of node NAMES", old.Name)
	}
}
