package diagnose

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file decides whether an autoscaler may add a node for a Pod. decideGrowth has the rules, and the other
// functions choose the Pod to which it applies them.
//
// A limit is the set of nodes that the policy allows a Pod: those of its own classes or, if it has none,
// those of any class that its namespace allows. A class sets scalesFromZero to declare that an autoscaler adds its nodes.

// Growth reports whether an autoscaler may add a node for a Pod, and what shows that.
type Growth struct {
	Expected bool
	Pools    []string      // the node pools that may add the node, or that seemed to if it IsRefused
	Event    *corev1.Event // an autoscaler's decision, for or against
	// NewKind is true if only scalesFromZero promises the node, and the class has nodes, but none like it.
	NewKind bool

	// These may be set if no node is Expected.
	PoolRefusal *nodepool.Refusal
	Undeclared  bool // a node would be Expected if the class had scalesFromZero
	PoolsUnread bool // Karpenter has refused the Pod, and any NodePool could be the one that is meant for it
	IfRecreated bool // the Pod was refused with an earlier injection, and a node is expected for its replacement
}

// IsRefused reports whether an autoscaler has declined to add a node.
func (g Growth) IsRefused() bool { return g.Event != nil && !g.Expected }

// decideGrowth takes the first answer from the autoscalers' decisions, the NodePools and scalesFromZero.
func decideGrowth(d *Diagnosis, failure *restart.Failure, limit nodelimit.Limit, events inventory.ScaleUps) Growth {
	noNodeWouldHelp := failure.Cause.VolumeInUse || failure.Cause.LacksDriver || failure.Cause.IsRejection()
	if noNodeWouldHelp {
		return Growth{}
	}

	var g Growth
	need := neededNodeOf(d, failure)
	if need.knowsVolumes {
		g.Pools, g.PoolRefusal = matchPools(d, need.podAtVolumes(), need.volumes...)
	}

	// 1. Either autoscaler is adding a node.
	if promise := events.Promise(); promise != nil {
		return Growth{Expected: true, Pools: g.Pools, Event: promise}
	}

	// 2. A NodePool is meant to serve the Pod. Otherwise a refusal by Karpenter says nothing, because Karpenter also
	// refuses the Pods of other autoscalers, and those of a static pool.
	hasPools := d.Cluster.State.Count(state.NodePool) > 0
	runsKarpenter := hasPools || events.Karpenter != nil
	isOwned := func(class *affinityclass.Class) bool { return runsKarpenter && isOwnedByKarpenter(d, class) }
	otherClasses := slices.DeleteFunc(slices.Clone(limit.Classes), isOwned)
	hasKarpenterClass := len(otherClasses) < len(limit.Classes)
	mayChooseOtherClass := limit.ByNamespace && len(otherClasses) > 0
	onlyKarpenter := hasKarpenterClass && !mayChooseOtherClass

	refusal := cmp.Or(g.PoolRefusal, &nodepool.Refusal{})
	poolIsFullOrNotReady := refusal.Limit != "" || refusal.NotReady
	isRefusedByOwnPool := events.Karpenter != nil && poolIsFullOrNotReady
	switch {
	case len(g.Pools) > 0:
		return Growth{Expected: events.Karpenter == nil, Pools: g.Pools, Event: events.Karpenter}
	case onlyKarpenter && refusal.Static:
		return g
	case onlyKarpenter, isRefusedByOwnPool && !limit.ScalesFromZero():
		g.Event = events.Karpenter
		g.PoolsUnread = !hasPools
		return g
	}

	// 3. cluster-autoscaler knows its node groups, so its refusal outranks scalesFromZero.
	if events.ClusterAutoscaler != nil {
		return Growth{Event: events.ClusterAutoscaler}
	}

	// 4. A class with scalesFromZero.
	for _, class := range otherClasses {
		if !classWouldPromise(d, class, limit, need) {
			continue
		}
		if class.ScalesFromZero() {
			return Growth{Expected: true, NewKind: need.isNewKind && !d.Cluster.LacksNodes(limit)}
		}
		g.Undeclared = !limit.ScalesFromZero()
	}
	return g
}

// isOwnedByKarpenter reports whether only Karpenter adds nodes to a class. It caches the result, which needs a search
// of the nodes.
func isOwnedByKarpenter(d *Diagnosis, class *affinityclass.Class) bool {
	if _, cached := d.ownedByKarpenter[class]; !cached {
		d.ownedByKarpenter[class] = d.nodePools().Own(class)
	}
	return d.ownedByKarpenter[class]
}

// matchPools returns the NodePools that could add a node for a Pod. If there is none, it returns the closest refusal.
func matchPools(d *Diagnosis, pod *corev1.Pod, volumes ...corev1.NodeSelectorTerm) ([]string, *nodepool.Refusal) {
	names, refusal := d.nodePools().Match(pod, volumes...)
	if len(names) == 0 && d.OnNoNodePool != nil {
		d.OnNoNodePool()
	}
	return names, refusal
}

// findGrowth fills d.growth and d.growsForVictim. Call findRemedies and findPromises first.
func findGrowth(d *Diagnosis) {
	for _, w := range d.Workloads {
		for _, it := range w.Items {
			result := d.Restarts.Of(it)
			if result.Failure != nil {
				d.growth[it] = growthAfterFailure(d, it, result.Failure)
			}

			for _, victim := range result.Stranded {
				victim = cmp.Or(victim, it)
				if _, decided := d.growsForVictim[victim]; !decided {
					d.growsForVictim[victim] = mayGrowOnShortage(d, victim)
				}
			}
		}
	}
}

// growthAfterFailure decides for a Pod or template whose new Pod finds no node in the simulation.
func growthAfterFailure(d *Diagnosis, it *admit.Item, failure *restart.Failure) Growth {
	decide := func(events inventory.ScaleUps) Growth {
		return dropIfKeptOff(decideGrowth(d, failure, d.LimitOf(it), events), d.remedies[it])
	}

	// The autoscaler has seen the existing Pod, so its refusal says nothing about a class that was corrected since.
	g := decide(scaleUpsOf(d, it))
	if g.IsRefused() && !constraints.Equal(it.ExistingPod(), reinjectedPod(it)) {
		g.IfRecreated = decide(inventory.ScaleUps{}).Expected
	}
	return g
}

// dropIfKeptOff returns g, unless only scalesFromZero promises the node, and the trials of remedy.go show that the policy
// keeps the Pod off the nodes that it needs. It then returns no Growth.
func dropIfKeptOff(g Growth, remedy Remedy) Growth {
	hasEvidence := len(g.Pools) > 0 || g.Event != nil
	lacksAccess := remedy.Excluded || remedy.LostTaint != ""
	isKeptOff := remedy.Withheld || g.NewKind && lacksAccess
	if isKeptOff && !hasEvidence {
		return Growth{}
	}
	return g
}

// mayGrowOnShortage reports whether an autoscaler may add a node if the new Pod of a Pod or template lacks room.
func mayGrowOnShortage(d *Diagnosis, it *admit.Item) bool {
	if !d.ReachesScheduler(it) {
		return false
	}

	// A Pod without a class can use another node of the classes in which it runs.
	limit := d.LimitOf(it)
	if node := d.Cluster.Node(it.Node); !limit.HasClasses() && node != nil {
		policies := d.Cluster.Policy()
		lacksNode := func(class *affinityclass.Class) bool { return !class.Has(node) }
		limit = nodelimit.Limit{ByNamespace: true, Classes: slices.DeleteFunc(policies.ExistingClasses(policies.Names()), lacksNode)}
	}

	pod := d.NextPod(admit.Replica{Source: it, Name: it.Object.Name}, admit.WithPolicy)
	shortage := &restart.Failure{Pod: pod, Cause: restart.NewCause(restart.CauseCapacity, limit), LacksOnlyRoom: true}
	return decideGrowth(d, shortage, limit, inventory.ScaleUps{}).Expected
}

// growthFromZero reports whether a limit without nodes may get one, whatever its taints.
func growthFromZero(d *Diagnosis, limit nodelimit.Limit) (g Growth) {
	for _, class := range limit.Classes {
		failure := &restart.Failure{Pod: anyPodOf(class), Cause: restart.NewCause(restart.CauseNoNode, limit)}
		if g = decideGrowth(d, failure, limit, d.scalingUp[limit.String()]); g.Expected {
			break
		}
	}
	return g
}

// GrowthOfClass reports whether an autoscaler may add a node to a class that has no ready one. A decision about one of
// its Pods outranks a prediction.
func (d *Diagnosis) GrowthOfClass(class *affinityclass.Class) Growth {
	limit := nodelimit.Limit{Classes: []*affinityclass.Class{class}}
	g := growthFromZero(d, limit)
	for _, it := range d.Items {
		ofPod, decided := d.growth[it]
		if !decided || !slices.Equal(d.LimitOf(it).Classes, limit.Classes) {
			continue
		}

		isLastingRefusal := ofPod.IsRefused() && !ofPod.IfRecreated
		classIsUndecided := !g.Expected && !g.IsRefused()
		switch {
		case inventory.PromisesNode(ofPod.Event):
			return ofPod
		case isLastingRefusal, ofPod.Expected && classIsUndecided:
			g = ofPod
		}
	}
	return g
}

// NodePoolsFor returns the node pools that may add a node for a Pod that is not part of the scan. If it stands for a
// scanned Pod or workload for which no node is expected, there are none.
func (d *Diagnosis) NodePoolsFor(pod *corev1.Pod, scanned inventory.Object) []string {
	for it, g := range d.growth {
		if g.Expected {
			continue
		}
		appliesToWorkload := it.Workload.Object == scanned && !g.IfRecreated
		if it.Object == scanned || appliesToWorkload {
			return nil
		}
	}

	failure := &restart.Failure{Pod: pod, Cause: &restart.Cause{Kind: restart.CauseOther}}
	return decideGrowth(d, failure, nodelimit.Limit{}, inventory.ScaleUps{}).Pools
}
