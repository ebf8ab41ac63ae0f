package compare

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// classSource says where a workload gets its class, from the least specific source to the most.
type classSource int

const (
	noClass classSource = iota
	clusterDefault
	namespaceDefault
	namedClass
)

// comparePlatforms marks the workloads that may run on another operating system or architecture after the change. The
// scheduler does not know what an image needs, so the result is unknown for a workload that loses its class. To choose
// a class of another platform is deliberate, and gets only a note.
func (r *Differences) comparePlatforms(in *Sides) {
	harms := r.findHarms()
	gained := map[inventory.Object]string{} // a cache
	for _, c := range r.Changes {
		was, is := in.Before.footprints[c.Workload], in.After.footprints[c.Workload]
		failsAnyway := harms[c.Workload] != nil || c.After.Verdict == review.Denied
		if was == nil || is == nil || failsAnyway {
			continue
		}
		losesInjection := was.isInjected && !is.isInjected
		if was.class == is.class && !losesInjection {
			c.notePlatformOfReplacement(in, was, is)
			continue
		}

		if _, known := gained[c.Workload]; !known {
			gained[c.Workload] = taints.GainedPlatform(was.limit.Classes, in.Before.Access.selectNodes(was.uses), in.After.Access.selectNodes(is.mayUseNext))
		}
		platform := gained[c.Workload]
		fallsBack := is.source < was.source // to a default, or to no class
		losesOnlyInjection := was.class == is.class
		losesClass := was.class != "" && (fallsBack || losesOnlyInjection)
		switch {
		case platform == "":
		case losesClass:
			c.setDoubt(fmt.Sprintf("without class %q, its Pods can be scheduled on nodes with %s, where its images may not run", was.class, platform))
			c.Fixes = []fix.Fix{advise.SelectPlatform(c.Workload)}
			c.LeavesPlatform = true
		default:
			c.Effect, c.GainsPlatform = cmp.Or(c.Effect, "check that the images run on nodes with "+platform), c.Effect == ""
		}
	}
}

// notePlatformOfReplacement adds a note if a Pod on a deleted node can be replaced on a platform on which its workload
// does not run yet.
func (c *Change) notePlatformOfReplacement(in *Sides, was, is *footprint) {
	if !c.After.details().nodeIsDeleted || c.Effect == "" {
		return
	}

	present := in.Before.Access.selectNodes(func(node *corev1.Node) bool { return was.runsOn.Has(node.Name) })
	if platform := taints.GainedPlatform(nil, present, in.After.Access.selectNodes(is.mayUseNext)); platform != "" {
		c.Effect, c.GainsPlatform = fix.Clauses(c.Effect, "check that the images run on nodes with "+platform), true
	}
}

// nodeFilterOf returns a function that reports whether a workload's Pods can get a node after its next rollout.
func nodeFilterOf(scan Scan, w *admit.Workload, f *footprint) func(*corev1.Node) bool {
	at := slices.IndexFunc(w.Items, func(it *admit.Item) bool { return it.HasNextPod() })
	if at < 0 {
		return f.uses
	}

	with := admit.WithPolicy
	isStoredInTemplate := w.Kind == inventory.DaemonSet // it keeps its old class until it is written
	if isStoredInTemplate {
		with = admit.WithoutPolicy
	}
	next := scan.NextPod(admit.Replica{Source: w.Items[at]}, with)
	pinnedTo, tolerations, required := next.Spec.NodeName, next.Spec.Tolerations, nodeaffinity.GetRequiredNodeAffinity(next)
	return func(node *corev1.Node) bool {
		if pinnedTo != "" {
			return pinnedTo == node.Name
		}
		return constraints.NodeAccepts(node, tolerations, required) && (!isStoredInTemplate || f.limit.Has(node))
	}
}
