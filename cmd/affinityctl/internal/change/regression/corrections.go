package regression

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
)

// This file finds the part of a change that causes a finding. The scan does the same for workloads.

// correctClass keeps what the change takes from a class. It keeps a single field only if nothing else changes: to
// undo one half of a renamed taint or label would open a reserved pool, or empty the class.
func (c comparison) correctClass(name string) (keep correction.Correction) {
	old, edited := c.before.pools[name].class, c.after.pools[name].class
	if old == nil {
		return keep
	}
	if edited == nil {
		keep.Add(correction.KeepClass, name)
		return keep
	}

	changedFields := old.CountChangedFields(edited, affinityclass.PreferredNodes) // a preference takes no node from a Pod
	lost := lostTolerations(old, edited)
	switch editsNodes := c.editsNodesOf(name); {
	case editsNodes && changedFields > 0:
		keep.Add(correction.KeepClassAndNodes, name)
	case editsNodes:
		if keep = c.keepNodes(old); keep.IsEmpty() {
			keep.Add(correction.KeepClassAndNodes, name)
		}
	case changedFields == 1 && len(lost) > 0:
		keep.AddFor(correction.KeepToleration, name, lost...)
	case changedFields == 1 && old.String() != edited.String():
		keep.AddFor(correction.KeepSelector, name, old.String())
	case changedFields > 0:
		keep.Add(correction.KeepClassSpec, name)
	}
	return keep
}

// editsNodesOf reports whether the change adds, deletes, labels or taints a node of a class.
func (c comparison) editsNodesOf(class string) bool {
	for _, side := range []*health{c.before, c.after} {
		for name := range side.pools[class].missing {
			was, is := c.before.nodes[name], c.after.nodes[name]
			if was == nil || is == nil || !maps.Equal(was.Labels, is.Labels) || !slices.EqualFunc(was.Spec.Taints, is.Spec.Taints, isSameTaint) {
				return true
			}
		}
	}
	return false
}

func isSameTaint(a, b corev1.Taint) bool { return a.MatchTaint(&b) && a.Value == b.Value }

// keepNodes keeps the nodes that the Pods of an unchanged class could use, with their labels and taints.
func (c comparison) keepNodes(class *affinityclass.Class) (keep correction.Correction) {
	keys := strictSpreadKeys(class)
	for _, term := range class.Scheduling().NodeAffinity.Required.NodeSelectorTerms {
		for _, requirement := range term.MatchExpressions {
			keys = append(keys, requirement.Key)
		}
	}

	for _, was := range c.before.plain.Naming(class.Name()).Nodes {
		is := c.after.nodes[was.Name]
		if is == nil {
			keep.Add(correction.KeepNode, was.Name)
			continue
		}

		for _, key := range keys {
			old, had := was.Labels[key]
			if value, has := is.Labels[key]; had && (!has || value != old) {
				keep.AddFor(correction.KeepLabel, key+"="+old, was.Name)
			}
		}
		for _, taint := range lastingTaintsNotOn(is, was.Spec.Taints) {
			keep.AddFor(correction.KeepTaint, taint, was.Name)
		}
		for _, taint := range lastingTaintsNotOn(c.before.nodes[was.Name], taints.Blocking(class, is)) {
			keep.AddFor(correction.SkipTaint, taint, was.Name)
		}
	}
	return keep
}

func lastingTaintsNotOn(node *corev1.Node, all []corev1.Taint) (absent []string) {
	for _, taint := range all {
		isOnNode := slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return isSameTaint(t, taint) })
		if !isOnNode && !taints.IsTransient(taint.Key) {
			absent = append(absent, taint.ToString())
		}
	}
	return absent
}

// correctNamespace keeps what the change takes from a namespace whose Pods cannot use a class.
func (c comparison) correctNamespace(name, class string) (keep correction.Correction) {
	old, edited := c.before.pools[class].class, c.after.pools[class].class
	oldSettings, _ := c.before.policies.Namespace(name)
	settings, _ := c.after.policies.Namespace(name)
	was, is := c.before.policies.NamespacePolicy(name), c.after.policies.NamespacePolicy(name)

	// A Tenant changes these without changing the settings.
	changesAllowed := was.Restricted != is.Restricted || !slices.Equal(was.Allowed, is.Allowed)
	changesDefault := was.Default != is.Default

	switch {
	case old != nil && edited == nil:
		keep.Add(correction.KeepClass, class)
	case changesDefault && !changesAllowed && was.Default != "" && !was.DefaultByCluster:
		keep.AddFor(correction.KeepDefault, was.Default, name)
	case settings != oldSettings, changesAllowed, changesDefault && !is.DefaultByCluster:
		keep.Add(correction.KeepSettings, name)
	case changesDefault: // another class becomes the cluster's default, and the finding says what that class needs
	default:
		if keep = c.keepAccess(name, class); keep.IsEmpty() {
			keep = c.correctClass(class)
		}
	}
	return keep
}

// keepAccess keeps the reservations from closing the nodes of a class to a namespace. It never adds a grant.
func (c comparison) keepAccess(namespace, class string) (keep correction.Correction) {
	for _, reserved := range c.after.policies.Exclusive() {
		name := reserved.Name()
		if c.after.policies.NamespacePolicy(namespace).Grants(name) {
			continue
		}

		was, is := c.before.pools[name], c.after.pools[name]
		shared := slices.DeleteFunc(slices.Collect(maps.Keys(c.after.pools[class].missing)), func(node string) bool { return !is.reserves(node) })
		switch {
		case name != class && len(shared) == 0:
		case was.class != nil && was.class.Grants(namespace):
			keep.AddFor(correction.KeepGrant, name, namespace)
		case was.class != nil:
			keep.Merge(c.correctClass(name))
		case len(shared) > 0:
			keep.AddFor(correction.SkipReservation, name, shared...)
		}
	}
	return keep
}
