package compare

import (
	"cmp"
	"iter"
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
)

// This file finds the lines that a harmful change drops or misspells. For example, if an edit of class gpu drops a
// toleration, the first fix is "keep the toleration of gpu:NoSchedule in class gpu".

// corrector finds what a change takes from one workload. Each method whose name starts with keep checks for one kind of
// loss, and adds the step that would prevent it to the Correction.
type corrector struct {
	*correction.Correction // the result
	*harm                  // what the change does to the workload's Pods and templates
	workload               inventory.Object
	was, is                *footprint     // the workload's classes and constraints, before and after the change
	before, after          *Access        // the policy and the nodes of the cluster, before and after the change
	used                   []*corev1.Node // the nodes that it can use before the change
}

// newCorrector returns nil for a new workload, which has nothing to keep.
func newCorrector(c *correction.Correction, in *Sides, workload inventory.Object, h *harm) *corrector {
	d := &corrector{
		Correction: c, harm: h, workload: workload,
		was: in.Before.footprints[workload], is: in.After.footprints[workload],
		before: in.Before.Access, after: in.After.Access,
	}
	if d.was == nil || d.is == nil {
		return nil
	}
	d.used = slices.DeleteFunc(slices.Clone(d.before.nodes), func(node *corev1.Node) bool { return !d.was.uses(node) })
	return d
}

// keepLosses adds a step for each line that the workload needs, and that the change drops or misspells.
func (d *corrector) keepLosses() {
	if class, err := d.before.policies.Class(cmp.Or(d.was.class, d.is.class)); err == nil {
		d.keepClass(class)
	}
	for _, class := range d.was.limit.Classes {
		if class.Name() != d.was.class && slices.ContainsFunc(d.used, class.Has) {
			d.keepClass(class)
		}
	}
	d.keepChoiceOfClass()
	d.keepReservedNodes()
	d.keepLabels()
}

// keepClass keeps the permission to name a class, its selector and its tolerations.
func (d *corrector) keepClass(old *affinityclass.Class) {
	name, namespace := old.Name(), d.workload.Namespace
	edited, err := d.after.policies.Class(name)
	if err != nil {
		return
	}

	// A list of allowed classes also grants reserved nodes, so it must not get a class that the namespace could not use
	// before. A new list has probably forgotten a class that a workload names.
	oldPolicy, nsPolicy := d.before.policies.NamespacePolicy(namespace), d.after.policies.NamespacePolicy(namespace)
	couldUse := oldPolicy.Allows(name) && !slices.Contains(d.before.rulesOf(namespace).reserved, name)
	losesPermission := couldUse && !nsPolicy.Allows(name) && !nsPolicy.Missing
	if losesPermission && (oldPolicy.Restricted || d.was.named == name) {
		d.AddFor(correction.KeepAllowed, name, namespace)
	}

	// The fields of a class depend on each other and on its nodes. To restore only the toleration of a renamed taint would
	// leave a reserved pool open.
	if old.CountChangedFields(edited, affinityclass.ScalesFromZero) > 1 || d.editsNodesOf(name) {
		return
	}
	if MisspellsSelector(old, edited, d.after.nodes) {
		d.AddFor(correction.KeepSelector, name, old.String())
	}
	if d.was.limit.ByNamespace { // a class that is only allowed gives a Pod neither tolerations nor a spread
		return
	}
	for _, taint := range lostTolerations(old, edited) {
		d.AddFor(correction.KeepToleration, name, taint)
	}
	d.relaxNewSpread(old, edited)
}

// relaxNewSpread corrects the class if a spread that the change adds or tightens keeps the workload's Pods from a node. One
// edit of the class then takes the place of a restart of each workload.
func (d *corrector) relaxNewSpread(old, edited *affinityclass.Class) {
	isCause := slices.ContainsFunc(d.changes, func(c *Change) bool { return len(c.Fixes) > 0 && c.Fixes[0].Kind == fix.RelaxSpread })
	for _, spread := range edited.Scheduling().TopologySpread {
		if isCause && spread.WhenUnsatisfiable == corev1.DoNotSchedule && !slices.Contains(old.Scheduling().TopologySpread, spread) {
			d.AddFor(correction.RelaxSpread, edited.Name(), spread.TopologyKey)
		}
	}
}

// MisspellsSelector reports whether an edit of a class's selector leaves it no node, or replaces one of its nodes with a
// label that no node has.
func MisspellsSelector(old, edited *affinityclass.Class, nodes []*corev1.Node) bool {
	if !slices.ContainsFunc(nodes, edited.Has) {
		return encodeSelector(old) != encodeSelector(edited)
	}
	if losesNode := slices.ContainsFunc(nodes, func(node *corev1.Node) bool { return old.Has(node) && !edited.Has(node) }); !losesNode {
		return false
	}

	added := selectedLabels(edited).Difference(selectedLabels(old))
	for _, node := range nodes {
		for key, value := range node.Labels {
			added.Delete(key + "=" + value)
		}
	}
	return len(added) > 0
}

// selectedLabels returns each key=value that the selector of a class asks for.
func selectedLabels(class *affinityclass.Class) sets.Set[string] {
	all := sets.New[string]()
	for _, term := range class.Scheduling().NodeAffinity.Required.NodeSelectorTerms {
		for _, requirement := range term.MatchExpressions {
			if requirement.Operator != corev1.NodeSelectorOpIn {
				continue
			}
			for _, value := range requirement.Values {
				all.Insert(requirement.Key + "=" + value)
			}
		}
	}
	return all
}

// keepChoiceOfClass keeps the annotation or the default that gives the workload its class, unless the change replaces it
// with another class that exists.
func (d *corrector) keepChoiceOfClass() {
	namespace := d.workload.Namespace
	_, wasGoverned := d.before.policies.Namespace(namespace)
	_, isGoverned := d.after.policies.Namespace(namespace)
	if d.was.class == d.is.class || !wasGoverned || !isGoverned || !d.after.hasClass(d.was.class) {
		return
	}

	if d.was.named != "" {
		isNamedByRelease := d.is.namedBy != d.workload
		if !d.after.hasClass(d.is.named) && (d.is.isWritten || isNamedByRelease) {
			d.AddFor(correction.KeepNamedClass, d.was.named, d.is.namedBy.Kind+" "+d.is.namedBy.Name)
		}
		return
	}
	if old := LostDefault(d.before.policies, d.after.policies, namespace); old != "" {
		d.AddFor(correction.KeepDefault, old, namespace)
	}
}

// LostDefault returns the default class of a namespace if a change drops it or misspells it, and otherwise "". A
// namespace's default is stricter than the cluster's, so one cannot take the place of the other.
func LostDefault(before, after *policy.Snapshot, namespace string) string {
	was, is := before.NamespacePolicy(namespace), after.NamespacePolicy(namespace)
	_, err := after.Class(is.Default)
	isReplaced := err == nil && !is.DefaultByCluster
	if was.DefaultByCluster || was.Default == is.Default || isReplaced || !is.Allows(was.Default) {
		return ""
	}
	return was.Default
}

// keepReservedNodes keeps the access to nodes that become reserved for others. That is only for a workload that has
// no other nodes, or that runs there and could return. A grant lets a namespace use reserved nodes. A new one is no
// correction, because it opens the whole pool.
func (d *corrector) keepReservedNodes() {
	namespace := d.workload.Namespace
	reservedBefore := d.before.rulesOf(namespace).reserved
	for _, class := range d.after.rulesOf(namespace).reserved {
		usable := slices.DeleteFunc(slices.Clone(d.after.nodesOf(class)), func(name string) bool {
			old := d.before.nodesByName[name]
			return old == nil || !d.was.uses(old) || len(constraints.Untolerated(d.after.nodesByName[name], d.was.tolerations)) > 0
		})
		isOwnClass := class == cmp.Or(d.was.class, d.is.class)
		hasAllUsedNodes := len(usable) > 0 && len(usable) == len(d.used)
		needsClass := isOwnClass || hasAllUsedNodes || d.was.runsOn.HasAny(usable...)
		wasGrantedByClass := slices.Contains(d.before.policies.NamespacePolicy(namespace).ListedBy, class)
		wasAllowed := slices.Contains(d.before.policies.NamespacePolicy(namespace).Allowed, class)

		switch {
		case !needsClass || slices.Contains(reservedBefore, class):
		case wasGrantedByClass:
			d.AddFor(correction.KeepGrant, class, namespace)
		case wasAllowed && !d.after.policies.NamespacePolicy(namespace).Allows(class): // keepClass restores that grant
		case d.hasFix(fix.Exempt): // it opens the pool to fewer Pods
		default:
			d.offerFirst(classref.Grant(namespace, class))
		}
	}
}

// keepLabels keeps the labels without which the workload's new Pods find no node. It leaves out a node that gets the
// label of another pool, because that is a move.
func (d *corrector) keepLabels() {
	if !d.results.Has(diagnose.ResultPending) {
		return
	}

	for _, old := range d.used {
		edited := d.after.nodesByName[old.Name]
		if edited == nil || !d.is.selects(old) || d.is.selects(edited) {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(old.Labels)) {
			restored := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: old.Name, Labels: labels.Merge(edited.Labels, labels.Set{key: old.Labels[key]})}}
			if d.is.selects(restored) && !JoinsOtherPool(edited, key, slices.Values(d.before.nodes)) {
				d.AddFor(correction.KeepLabel, key+"="+old.Labels[key], old.Name)
			}
		}
	}
}

// JoinsOtherPool reports whether one of the nodes before a change has the value that an edited node gets for a label.
func JoinsOtherPool(edited *corev1.Node, key string, before iter.Seq[*corev1.Node]) bool {
	value, hasLabel := edited.Labels[key]
	for node := range before {
		if hasLabel && labels.Set(node.Labels).Has(key) && node.Labels[key] == value {
			return true
		}
	}
	return false
}

// editsNodesOf reports whether the change labels or taints a node of a class.
func (d *corrector) editsNodesOf(class string) bool {
	return slices.ContainsFunc(slices.Concat(d.before.nodesOf(class), d.after.nodesOf(class)), func(name string) bool {
		was, is := d.before.nodesByName[name], d.after.nodesByName[name]
		isEdited := was != nil && is != nil && was != is
		return isEdited && (!labels.Equals(was.Labels, is.Labels) || !reflect.DeepEqual(was.Spec.Taints, is.Spec.Taints))
	})
}

func (d *corrector) hasFix(kind fix.Kind) bool {
	return slices.ContainsFunc(d.changes, func(c *Change) bool {
		return slices.ContainsFunc(c.Fixes, func(f fix.Fix) bool { return f.Kind == kind })
	})
}

// offerFirst puts a fix first among those that accept the change. If the workload has a fix of that kind already, it moves
// that fix to the front instead.
func (d *corrector) offerFirst(f fix.Fix) {
	for _, c := range d.changes {
		best, others := f, c.Fixes
		if at := slices.IndexFunc(others, func(own fix.Fix) bool { return own.Kind == f.Kind }); at >= 0 {
			best = others[at]
			others = slices.Delete(others, at, at+1)
		}
		c.Fixes = slices.Insert(others, 0, best)
	}
}
