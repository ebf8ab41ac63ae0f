package advise

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file has the one rule for a taint that is in the way. If the Pod asks for those nodes and may use them, the fix is
// the toleration. If it may not use them, reserverOfAll names the class, and the fixes are those of the server's denial.

// tolerate adds the tolerations for one of the tainted nodes. It does not guess which pool a workload is meant for: each
// node that they open must have only taints that the change adds to it, or that chosenTolerations covers.
func (s *search) tolerate() []fix.Fix {
	pending := s.fact.Restart.Failure.Pod
	chosen := slices.Concat(pending.Spec.Tolerations, s.chosenTolerations())
	isChosen := func(node *corev1.Node) bool {
		before := s.Cluster.NodeBeforeChange(node.Name)
		isOld := func(t corev1.Taint) bool { return constraints.HasTaint(before, t.ToString()) }
		return !slices.ContainsFunc(constraints.Untolerated(node, chosen), isOld)
	}

	// StartedNodes leaves out startup taints, which no fix may tolerate.
	selects := constraints.NewMatcher(pending)
	nodes := slices.DeleteFunc(slices.Clone(s.StartedNodes()), func(node *corev1.Node) bool { return !selects(node) || !s.fact.Limit.Has(node) })
	tried := map[string]bool{}
	for _, node := range nodes {
		blocking := constraints.Untolerated(node, pending.Spec.Tolerations)
		names := strings.Join(fixbuilder.TaintNames(blocking), ",")
		if names == "" || tried[names] || len(tried) == maxTrials || !isChosen(node) {
			continue
		}
		tried[names] = true

		// A toleration applies to every node with the taint.
		tolerations := slices.Concat(pending.Spec.Tolerations, fixbuilder.Tolerations(blocking))
		opensOther := func(n *corev1.Node) bool {
			return len(constraints.Untolerated(n, tolerations)) == 0 && !isChosen(n) && s.reserverOf(n) == nil
		}
		if slices.ContainsFunc(nodes, opensOther) {
			continue
		}
		if found := s.addTolerations(blocking); found != nil {
			return found
		}
	}
	return nil
}

// chosenTolerations returns the tolerations that the workload had before, and those for the taints that all nodes have which
// it asks for.
func (s *search) chosenTolerations() []corev1.Toleration {
	var chosen []corev1.Toleration
	for _, it := range s.workload.Items {
		chosen = append(chosen, it.AsStored().PlacementSpec().Tolerations...)
	}

	nodes := s.askableNodes()
	chosen = append(chosen, fixbuilder.Tolerations(fixbuilder.SharedTaints(nodes, s.asksFor()))...)

	// A default counts as its class even if it is only preferred.
	if class, err := s.Cluster.Policy().Class(s.nsPolicy.Default); err == nil && !s.fact.Limit.HasClasses() {
		chosen = append(chosen, fixbuilder.Tolerations(fixbuilder.SharedTaints(nodes, class.Has))...)
	}

	choosesNoPool := func(t corev1.Toleration) bool { return t.Key == "" }
	return slices.DeleteFunc(chosen, choosesNoPool)
}

// askableNodes returns the nodes, with those that a change deletes or takes from the Pod. The pools that are left after such a
// change are no choice of the workload.
func (s *search) askableNodes() []*corev1.Node {
	nodes, asksFor := slices.Clip(s.StartedNodes()), s.asksFor()
	if s.Cluster.PredictsChange() {
		for _, node := range s.Cluster.Change.Nodes {
			if node.Before != nil && (node.After == nil || !asksFor(node.After)) {
				nodes = append(nodes, node.Before)
			}
		}
	}
	return nodes
}

// asksFor returns a function that reports whether the Pod's class, node constraints, devices and local volumes allow a node.
// A volume in a zone is no choice of a pool.
func (s *search) asksFor() func(*corev1.Node) bool {
	pod := s.fact.Restart.Failure.Pod
	selects, devices := constraints.NewMatcher(pod), fixbuilder.DevicesOf(&pod.Spec)
	return func(node *corev1.Node) bool {
		lacks := func(device string) bool {
			return node.Status.Allocatable.Name(corev1.ResourceName(device), "").IsZero()
		}
		return s.fact.Limit.Has(node) && selects(node) && !slices.ContainsFunc(devices, lacks) && s.ReachesLocalVolumes(pod, node)
	}
}

// reserverOf returns the class that reserves a node against the workload, or nil. A node agent may use every node.
func (s *search) reserverOf(node *corev1.Node) *affinityclass.Class {
	if s.workload.Kind == inventory.DaemonSet && s.source.Request.Pod.MayBeNodeAgent() {
		return nil
	}
	for _, class := range s.Cluster.Policy().Exclusive() {
		if class.Has(node) && !s.nsPolicy.Grants(class.Name()) && !slices.Contains(s.ownClasses(), class) {
			return class
		}
	}
	return nil
}

// reserverOfAll returns a class that reserves against the workload the nodes which it asks for, if they are all reserved and
// only taints keep it off. Otherwise it returns nil.
func (s *search) reserverOfAll() (reserver *affinityclass.Class) {
	if !s.fact.Remedy.HasReservingTaint {
		return nil
	}

	asksFor := s.asksFor()
	for _, node := range s.askableNodes() {
		if !asksFor(node) {
			continue
		}
		if reserver = s.reserverOf(node); reserver == nil {
			break
		}
	}
	return reserver
}

// mayTolerate reports whether a fix may give the workload a toleration for a taint. The taint must not keep the workload
// off a node that it selects, and that is reserved for others.
func (s *search) mayTolerate(taint corev1.Taint) bool {
	isOpen := func(class *affinityclass.Class) bool {
		return s.nsPolicy.Grants(class.Name()) || slices.Contains(s.ownClasses(), class) || runsOnEachNode(s.fact)
	}
	open := slices.DeleteFunc(slices.Clone(s.Cluster.Policy().Exclusive()), func(class *affinityclass.Class) bool { return !isOpen(class) })
	selects := constraints.NewMatcher(s.own)
	return !taints.MustNotTolerate(taint, open...) && !slices.ContainsFunc(s.Cluster.Nodes(), func(node *corev1.Node) bool {
		return selects(node) && s.fact.Limit.Has(node) && constraints.HasTaint(node, taint.ToString()) && s.reserverOf(node) != nil
	})
}

// addTolerations tries the workload with tolerations for the taints. If they belong in the class, that fix comes first.
func (s *search) addTolerations(blocking []corev1.Taint) []fix.Fix {
	if slices.ContainsFunc(blocking, func(t corev1.Taint) bool { return !s.mayTolerate(t) }) {
		return nil
	}

	added := fixbuilder.Tolerations(blocking)
	pod := s.own.DeepCopy()
	pod.Spec.Tolerations = append(pod.Spec.Tolerations, added...)
	tolerate := fix.Fix{Kind: fix.AddToleration, Text: describeToleration(blocking) + " the workload"}
	isReserving := func(t corev1.Taint) bool { return taints.IsReservedWith(t, s.Cluster.Policy().Exclusive()) }
	if slices.ContainsFunc(blocking, isReserving) && s.fact.Remedy.LostTaint == "" { // it would take room from the Pods that the pool is for
		tolerate = tolerate.If("if it should run on those reserved nodes")
	}
	inWorkload := s.edit(tolerate, pod, affinityclass.TolerationsField, pod.Spec.Tolerations)
	if inWorkload == nil || slices.ContainsFunc(blocking, func(t corev1.Taint) bool { return !s.belongsInClass(t) }) {
		return inWorkload
	}

	// A merge patch replaces the whole list.
	class := s.ownClasses()[0]
	var all []any
	for _, t := range class.Scheduling().Tolerations {
		all = append(all, t)
	}
	for _, t := range added {
		all = append(all, t)
	}
	inClass := s.workload.thenReplacePending(TolerateInClass(class.Name(), blocking))
	if !s.Cluster.PredictsChange() { // the command would check the edit without the change
		inClass = fixbuilder.WithDryRunOfPatch(inClass, fix.MergePatch(map[string]any{inClass.Field: all}))
	}
	return append([]fix.Fix{inClass}, inWorkload...)
}

// belongsInClass reports whether the workload's new Pods get the tolerations of its only class, and all nodes of that class
// have the taint. No other workload can run in such a class either.
func (s *search) belongsInClass(taint corev1.Taint) bool {
	// An edit of the class does not reach a bare Pod, which nothing recreates, or a DaemonSet, whose template keeps
	// the injection from when it was written.
	followsClass := !s.workload.isPod() && s.workload.Kind != inventory.DaemonSet && (s.injects() || s.followsRelease())
	lacksTaint := func(node *corev1.Node) bool {
		return s.fact.Limit.Has(node) && !constraints.HasTaint(node, taint.ToString())
	}
	return followsClass && len(s.ownClasses()) == 1 && !slices.ContainsFunc(s.StartedNodes(), lacksTaint)
}

// tolerateReserved is the second edit of a grant for a workload that does not name the granted class.
const tolerateReserved = "give the workload a toleration for the taint of that pool"

// describeToleration returns the start of a fix, which continues with the place of the toleration.
func describeToleration(tolerated []corev1.Taint) string {
	return "add a toleration for " + strings.Join(fixbuilder.TaintNames(tolerated), " and ") + " to"
}

// TolerateInClass returns the fix that has a class tolerate taints.
func TolerateInClass(class string, tolerated []corev1.Taint) fix.Fix {
	return editClass(class, fix.TolerateInClass, describeToleration(tolerated), affinityclass.TolerationsField)
}

// editClass returns a fix whose text continues with a field of a class.
func editClass(class string, kind fix.Kind, text, field string) fix.Fix {
	return fix.Fix{
		Kind: kind, Actor: fix.Admin, Text: fmt.Sprintf("%s %s of class %q", text, field, class),
		Object: fix.Object{Group: state.AffinityClass.Group, Kind: state.AffinityClass.Kind, Name: class}, Field: field,
	}
}
