package regression

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file finds the dropped or misspelled line that causes a finding. The scan does the same for workloads.

// correctClass keeps what the change takes from a class. It keeps a field only if nothing else changes: to undo one half
// of a renamed taint or label would open a reserved pool, or empty the class.
func (c comparison) correctClass(name string) (keep correction.Correction) {
	old, edited := c.before.pools[name].class, c.after.pools[name].class
	if old == nil || edited == nil {
		return keep
	}

	changedFields := old.CountChangedFields(edited, affinityclass.PreferredNodes) // a preference takes no node from a Pod
	lost := lostTolerations(old, edited)
	switch editsNodes := c.editsNodesOf(name); {
	case editsNodes && changedFields == 0:
		return c.keepLabels(old)
	case editsNodes || changedFields > 1:
	case len(lost) > 0:
		keep.AddFor(correction.KeepToleration, name, lost...)
	case compare.MisspellsSelector(old, edited, slices.Collect(maps.Values(c.after.nodes))):
		keep.AddFor(correction.KeepSelector, name, old.String())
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

// keepLabels keeps the labels that an unchanged class needs on the nodes which its Pods could use.
func (c comparison) keepLabels(class *affinityclass.Class) (keep correction.Correction) {
	keys := strictSpreadKeys(class)
	for _, term := range class.Scheduling().NodeAffinity.Required.NodeSelectorTerms {
		for _, requirement := range term.MatchExpressions {
			keys = append(keys, requirement.Key)
		}
	}

	for _, was := range c.before.plain.Naming(class.Name()).Nodes {
		is := c.after.nodes[was.Name]
		if is == nil {
			continue
		}
		for _, key := range keys {
			old, had := was.Labels[key]
			if had && !compare.JoinsOtherPool(is, key, maps.Values(c.before.nodes)) { // that includes a label which stays
				keep.AddFor(correction.KeepLabel, key+"="+old, was.Name)
			}
		}
	}
	return keep
}

// findTaintsInTheWay returns the taints that a class must tolerate for its Pods to get a node: those that the change gives to
// one that they could use, or else those that all its nodes have. It returns nil if no fix may tolerate them.
func (c comparison) findTaintsInTheWay(class *affinityclass.Class) []corev1.Taint {
	var members []*corev1.Node
	for _, was := range c.before.plain.Naming(class.Name()).Nodes {
		if is := c.after.nodes[was.Name]; is != nil && class.Has(is) {
			members = append(members, is)
		}
	}
	if all := slices.Collect(maps.Values(c.after.nodes)); members == nil && len(fixbuilder.SharedTaints(all, class.Has)) > 0 {
		members = slices.DeleteFunc(all, func(node *corev1.Node) bool { return !class.Has(node) })
		slices.SortFunc(members, func(a, b *corev1.Node) int { return strings.Compare(a.Name, b.Name) })
	}

	for _, node := range members {
		isClosed := func(t corev1.Taint) bool {
			reserves := func(other *affinityclass.Class) bool { return other != class && other.Has(node) }
			return taints.MustNotTolerate(t, class) || slices.ContainsFunc(c.after.policies.Exclusive(), reserves)
		}
		if blocking := taints.Blocking(class, node); !slices.ContainsFunc(blocking, isClosed) {
			return blocking
		}
	}
	return nil
}

// correctNamespace keeps what the change takes from a namespace whose Pods cannot use a class.
func (c comparison) correctNamespace(name, class string) (keep correction.Correction) {
	if old := compare.LostDefault(c.before.policies, c.after.policies, name); old != "" {
		keep.AddFor(correction.KeepDefault, old, name)
		return keep
	}

	was, is := c.before.policies.NamespacePolicy(name), c.after.policies.NamespacePolicy(name)
	if slices.Contains(was.Allowed, class) && !is.Allows(class) && c.after.pools[class].class != nil {
		keep.AddFor(correction.KeepAllowed, class, name)
		return keep
	}
	if keep = c.keepAccess(name, class); keep.IsEmpty() {
		keep = c.correctClass(class)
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
		if isNeeded := name == class || len(shared) > 0; isNeeded && was.class != nil && was.class.Grants(namespace) {
			keep.AddFor(correction.KeepGrant, name, namespace)
		}
	}
	return keep
}
