package regression

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file finds the reserved nodes that a change leaves without their taints. The server checks only the Pods
// that tolerate those taints, and relies on the taints to repel all others.
//
// The taints of NodePools are not compared. A grant, a node that leaves the class and a removed reservation all open
// nodes on purpose, so they pass, and the report names the nodes.

// pool describes a class with its nodes. It is zero for a class that is missing or invalid.
type pool struct {
	class    *affinityclass.Class
	taints   []v1alpha1.ExclusiveTaint // empty unless the class reserves its nodes
	grants   []string                  // spec.exclusive.namespaces
	missing  map[string]int            // how many of the taints each node of the class lacks
	expiries []checks.Expiry
}

func (p pool) reserves(node string) bool {
	_, isMember := p.missing[node]
	return isMember && len(p.taints) > 0
}

// isOpen reports whether a node is reserved, but has none of the taints.
func (p pool) isOpen(node string) bool { return p.reserves(node) && p.missing[node] == len(p.taints) }

func (p pool) describeTaints() string {
	return strings.Join(output.MapSlice(p.taints, v1alpha1.ExclusiveTaint.String), " and ")
}

func (p pool) finding(severity checks.Severity, reason, problem string, kind fix.Kind, advice string) Finding {
	return fromCheck(checks.NewClassFinding(p.class.Name(), severity, reason, problem, fix.Fix{Kind: kind, Actor: fix.Admin, Text: advice}))
}

func readPools(st *state.State) map[string]pool {
	nodes := state.Objects[*corev1.Node](st, state.Node)
	nodePools := nodepool.Read(st)
	started, poolTaints := nodePools.WithoutStartupTaints(nodes), source.NodePoolTaints(st, nodePools)

	all := map[string]pool{}
	for _, object := range state.Objects[*v1alpha1.AffinityClass](st, state.AffinityClass) {
		class, err := st.Policy().Class(object.Name)
		if err != nil {
			continue
		}

		p := pool{class: class, taints: class.ExclusiveTaints(), missing: map[string]int{}, expiries: checks.FindExpiries(class, started, poolTaints)}
		if object.Spec.Exclusive != nil {
			p.grants = object.Spec.Exclusive.Namespaces
		}
		for _, node := range nodes {
			if class.Has(node) {
				isOnNode := func(taint v1alpha1.ExclusiveTaint) bool { return slices.ContainsFunc(node.Spec.Taints, taint.Matches) }
				p.missing[node.Name] = len(slices.DeleteFunc(slices.Clone(p.taints), isOnNode))
			}
		}
		all[object.Name] = p
	}
	return all
}

// compareReservation returns a problem for the reserved nodes that are newly unprotected, and a warning for the other
// nodes that lack more taints than before.
func compareReservation(was, is pool) (found []Finding) {
	if len(is.missing) == 0 && len(was.taints) > 0 {
		return compareEmptyReservation(was, is)
	}

	var opened, joined, weakened []string
	for _, node := range slices.Sorted(maps.Keys(is.missing)) {
		switch {
		case is.isOpen(node) && !was.reserves(node):
			joined = append(joined, node)
		case is.isOpen(node) && !was.isOpen(node):
			opened = append(opened, node)
		case is.missing[node] > was.missing[node]:
			weakened = append(weakened, node)
		}
	}

	const reason, unprotected = checks.ReasonNodesUntainted, ", but none of its taints keeps other Pods away"
	addTaint := func(nodes []string) string {
		return fmt.Sprintf("give %s the taint %s in the same change, and name the class on the workloads that must stay there", nameNodes(nodes), is.describeTaints())
	}
	if opened != nil {
		f := is.finding(checks.Problem, reason, "still reserves "+nameNodes(opened)+unprotected,
			fix.Correct, "also take "+nameNodes(opened)+" out of the class, or remove spec.exclusive from the class")
		if slices.Equal(was.taints, is.taints) {
			f.Correction.AddFor(correction.KeepTaint, was.describeTaints(), opened...)
		} else {
			// To undo only a part of a renamed taint would open other nodes, or leave the class without its toleration.
			f.Fixes[0].Text = fmt.Sprintf("give %s the taint %s in the same change", nameNodes(opened), is.describeTaints())
		}
		found = append(found, f)
	}
	if joined != nil {
		f := is.finding(checks.Problem, reason, "would reserve "+nameNodes(joined)+unprotected, fix.TaintNodes, addTaint(joined))
		found = append(found, f)
	}
	if weakened != nil {
		found = append(found, is.finding(checks.Warning, reason, "reserves its nodes, but a taint of the reservation is missing on "+nameNodes(weakened),
			fix.TaintNodes, "if the class should reserve them, "+addTaint(weakened)))
	}
	return found
}

// compareEmptyReservation checks a reservation that has no node to confirm an edit. To replace all its taints, and keep
// the tolerations of the old ones, is a problem: the next node probably has an old taint, and is then not protected.
func compareEmptyReservation(was, is pool) []Finding {
	old := sets.New(was.taints...)
	if old.Equal(sets.New(is.taints...)) {
		return nil
	}

	problem := fmt.Sprintf("would rely on the taint %s instead of %s, and has no node to confirm that", is.describeTaints(), was.describeTaints())
	f := is.finding(checks.Warning, checks.ReasonNodesUntainted, problem, fix.TaintNodes, "give new nodes of the pool that taint")
	f.isDoubt = true
	onlyGainsTolerations := len(lostTolerations(was.class, is.class)) == 0 && len(lostTolerations(is.class, was.class)) > 0
	if onlyGainsTolerations && !old.HasAny(is.taints...) {
		f.Severity = diagnose.Problem
	}
	return []Finding{f}
}

func nameNodes(names []string) string {
	if len(names) == 1 {
		return "node " + names[0]
	}
	return "nodes " + output.Some(names, advise.MaxNames)
}
