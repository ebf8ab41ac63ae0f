package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file supports the check of claims that no workload accounts for, such as the home of a notebook user who is
// logged out.

// ClaimsOf returns the claims that a Pod mounts, or that a template names or retains. A finished Job has none.
func (d *Diagnosis) ClaimsOf(it *admit.Item) []string {
	if it.IsFinished() {
		return nil
	}
	if it.IsPod() {
		return it.Claims
	}
	retained, _ := d.Lookups.RetainedClaims(it.TemplateOf) // checkVolumes reports the error
	return slices.Concat(it.Claims, retained)
}

// ClaimsInUse returns the claims of the namespaces that some Pod or template accounts for.
func (d *Diagnosis) ClaimsInUse(namespaces sets.Set[string]) sets.Set[types.NamespacedName] {
	items := slices.Clone(d.Items)
	for _, storage := range d.Storage {
		items = append(items, storage.Item)
	}

	used := sets.New[types.NamespacedName]()
	for _, it := range items {
		if !namespaces.Has(it.Object.Namespace) {
			continue
		}
		for _, claim := range d.ClaimsOf(it) {
			used.Insert(types.NamespacedName{Namespace: it.Object.Namespace, Name: claim})
		}
	}
	return used
}

// CanMount reports whether an admitted Pod could mount its bound volumes on some node, or on one that an autoscaler may
// add. It ignores room and cordons. snapshot has the CSINodes.
func (d *Diagnosis) CanMount(pod *corev1.Pod, limit nodelimit.Limit, snapshot *placement.Snapshot) bool {
	// 1. Without a suitable node, only an autoscaler can help.
	suits := suitsPod(d, pod)
	suitable := slices.DeleteFunc(slices.Clone(d.StartedNodes()), func(node *corev1.Node) bool { return !suits(node) })
	if len(suitable) == 0 {
		return d.mayGetNode(pod, limit)
	}

	// 2. One of those nodes must have the CSI drivers. A new node would lack a driver that they all lack.
	var drivers []string
	if request, err := placement.FromPod(pod); err == nil {
		drivers = volumes.NeededDrivers(snapshot, request)
	}
	storage := snapshot.NewOverlay(0).Storage
	return slices.ContainsFunc(suitable, func(node *corev1.Node) bool { return volumes.MissingDriver(storage.Node(node.Name), drivers) == "" })
}

// mayGetNode reports whether an autoscaler may add a node for a Pod that no node suits.
func (d *Diagnosis) mayGetNode(pod *corev1.Pod, limit nodelimit.Limit) bool {
	failure := &restart.Failure{Pod: pod, Cause: restart.NewCause(restart.CauseNoNode, limit)}
	return decideGrowth(d, failure, limit, d.scalingUp[limit.String()]).Expected
}
