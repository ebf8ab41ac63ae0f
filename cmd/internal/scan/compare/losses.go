package compare

import (
	"cmp"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the first fix of a harmful change, which is to leave out the part of it that does the harm. For
// example, if an edit of class gpu drops a toleration, the fix is "keep the toleration of gpu:NoSchedule in class gpu".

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

// keepLosses adds a step for everything that a workload uses and that the change takes away.
func keepLosses(c *correction.Correction, in *Sides, workload inventory.Object, h *harm) {
	d := corrector{
		Correction: c, harm: h, workload: workload,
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
		if class.Name() != d.was.class && slices.ContainsFunc(d.used, class.Has) {
			d.keepClass(class)
		}
	}
	d.keepChoiceOfClass()
	d.keepReservedNodes()
	d.keepExemptions()
	d.keepNodes()
	d.offerToleration()
	if d.IsEmpty() {
		d.keepEditedObject()
	}
}

// keepClass keeps a class, the permission to name it, its nodes and its tolerations.
func (d *corrector) keepClass(old *affinityclass.Class) {
	name, namespace := old.Name(), d.workload.Namespace
	edited, err := d.after.policies.Class(name)
	if err != nil {
		d.Add(correction.KeepClass, name)
		return
	}

	// A list of allowed classes also grants reserved nodes, so it must not get a class that the namespace could not use before.
	couldUse := d.before.policies.NamespacePolicy(namespace).Allows(name) && !slices.Contains(d.before.rulesOf(namespace).reserved, name)
	nsPolicy := d.after.policies.NamespacePolicy(namespace)
	losesPermission := couldUse && !nsPolicy.Allows(name)
	if losesPermission && !nsPolicy.Missing {
		if d.before.policies.NamespacePolicy(namespace).Restricted {
			d.AddFor(correction.KeepAllowed, name, namespace)
		} else {
			d.Add(correction.KeepUnrestricted, namespace)
			d.offerFirst(classref.Allow(namespace, name, nsPolicy))
		}
	}

	// A verdict depends on the selector itself, whichever nodes exist.
	members := sets.New(d.after.nodesOf(name)...)
	isLost := func(node *corev1.Node) bool { return old.Has(node) && !edited.Has(node) && !members.Has(node.Name) }
	violatesSelector := d.violations.HasAny(review.ContractBroken, review.FenceBroken)
	needsSelector := len(members) == 0 || violatesSelector || slices.ContainsFunc(d.used, isLost)
	if needsSelector && encodeSelector(old) != encodeSelector(edited) {
		d.keepField(old, edited, correction.KeepSelector, old.String())
	}
	if hasOwnClass := !d.was.limit.ByNamespace; hasOwnClass { // a class that is only allowed gives a Pod no tolerations
		for _, taint := range lostTolerations(old, edited) {
			d.keepField(old, edited, correction.KeepToleration, taint)
		}
	}
}

// keepField keeps one field of a class, or the whole class if several have changed. The fields depend on each other:
// to restore only the toleration of a renamed taint would leave a reserved pool open.
func (d *corrector) keepField(old, edited *affinityclass.Class, kind correction.Kind, value string) {
	switch {
	case d.keepClassAndNodes(old.Name()):
	case old.CountChangedFields(edited, affinityclass.ScalesFromZero) > 1:
		d.Add(correction.KeepClassSpec, old.Name())
	default:
		d.AddFor(kind, old.Name(), value)
	}
}

// keepChoiceOfClass keeps the annotation or the default that gives the workload its class.
func (d *corrector) keepChoiceOfClass() {
	namespace := d.workload.Namespace
	oldSettings, wasGoverned := d.before.policies.Namespace(namespace)
	settings, isGoverned := d.after.policies.Namespace(namespace)
	if d.was.class == d.is.class || !wasGoverned || !isGoverned {
		return
	}

	owner := d.is.namedBy.Kind + " " + d.is.namedBy.Name
	isNamedByRelease := d.is.namedBy != d.workload
	namesOtherClass := d.was.named != d.is.named && (d.is.isWritten || isNamedByRelease)
	switch {
	case namesOtherClass && d.was.named == "":
		d.AddFor(correction.SkipNamedClass, d.is.named, owner)
	case namesOtherClass:
		d.AddFor(correction.KeepNamedClass, d.was.named, owner)
	}

	// A namespace's default is stricter than the cluster's, so one cannot take the place of the other.
	old := d.before.policies.NamespacePolicy(namespace)
	switch {
	case d.was.named != "" || old.Default == d.after.policies.NamespacePolicy(namespace).Default: // it loses no default
	case old.Default != "" && !old.DefaultByCluster:
		d.AddFor(correction.KeepDefault, old.Default, namespace)
	case settings.DefaultClass != oldSettings.DefaultClass:
		d.Add(correction.SkipDefault, namespace)
	case !slices.Equal(d.before.policies.DefaultClasses(), d.after.policies.DefaultClasses()):
		d.Add(correction.KeepClusterDefault, policy.IsDefaultClassAnnotation)
	}
}

// keepEditedObject keeps the settings of the namespace or the workload, if no single loss explains the harm.
func (d *corrector) keepEditedObject() {
	oldSettings, _ := d.before.policies.Namespace(d.workload.Namespace)
	settings, isGoverned := d.after.policies.Namespace(d.workload.Namespace)
	isLost := func(node *corev1.Node) bool { return d.was.accepts(node) && !d.is.accepts(node) }

	if isGoverned && settings != oldSettings {
		d.Add(correction.KeepSettings, d.workload.Namespace)
	} else if d.is.isWritten && slices.ContainsFunc(d.used, isLost) {
		d.Add(correction.KeepConstraints, d.workload.Kind+" "+d.workload.Name)
	}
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
		case !needsClass:
		case d.Has(correction.KeepClassSpec, class): // that step keeps its grants too
		case slices.Contains(reservedBefore, class):
			d.keepOutOfClass(class, sets.New(usable...).Delete(d.before.nodesOf(class)...))
		case wasGrantedByClass:
			d.AddFor(correction.KeepGrant, class, namespace)
		case wasAllowed && !d.after.policies.NamespacePolicy(namespace).Allows(class): // keepClass restores that grant
		default:
			d.undoReservation(class)
			d.offerFirst(classref.Grant(namespace, class))
		}
	}
}

// undoReservation keeps a class from starting to reserve its nodes.
func (d *corrector) undoReservation(class string) {
	switch old, existed := d.before.specs[class]; {
	case d.keepClassAndNodes(class):
	case !existed:
		d.Add(correction.SkipClass, class)
	case old.Exclusive == nil:
		d.Add(correction.KeepClassSpec, class)
	}
}

// offerFirst puts a fix first among those that adapt to the change instead of undoing it. If the workload has a fix of
// that kind already, it moves that fix to the front instead.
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

// keepOutOfClass keeps the selector or the labels through which nodes would join a class that exists on both sides.
func (d *corrector) keepOutOfClass(class string, nodes sets.Set[string]) {
	old, _ := d.before.policies.Class(class)
	edited, _ := d.after.policies.Class(class)
	for _, node := range sets.List(nodes) {
		if old.Has(d.after.nodesByName[node]) {
			d.Add(correction.KeepNodeSpec, node)
		} else {
			d.keepField(old, edited, correction.KeepSelector, old.String())
		}
	}
}

func (d *corrector) keepExemptions() {
	for _, old := range d.before.policies.Exemptions() {
		isSame := func(e *affinityclass.Exemption) bool { return reflect.DeepEqual(e.Spec(), old.Spec()) }
		if d.wasExempt && !slices.ContainsFunc(d.after.policies.Exemptions(), isSame) {
			d.Add(correction.KeepExemption, old.Name())
		}
	}
}
