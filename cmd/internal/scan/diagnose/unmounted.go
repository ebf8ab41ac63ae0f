package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file supports the check of claims that no workload accounts for, such as the home of a notebook user who is
// logged out.

// ClaimsOfWorkloads returns the claims in the namespaces that a Pod mounts, a template names or a workload retains.
func (d *Diagnosis) ClaimsOfWorkloads(namespaces sets.Set[string]) sets.Set[types.NamespacedName] {
	items := slices.Clone(d.Items)
	for _, storage := range d.Storage {
		items = append(items, storage.Item)
	}

	used := sets.New[types.NamespacedName]()
	for _, it := range items {
		if !namespaces.Has(it.Object.Namespace) || it.IsFinished() {
			continue
		}
		var retained []string
		if !it.IsPod() {
			retained, _ = d.Lookups.RetainedClaims(it.TemplateOf) // CheckUnmountedClaims reports the error
		}
		for _, claim := range slices.Concat(it.Claims, retained) {
			used.Insert(types.NamespacedName{Namespace: it.Object.Namespace, Name: claim})
		}
	}
	return used
}

// CanMount reports whether an admitted Pod could mount its bound volumes on some node, or on one that an autoscaler may
// add. It ignores room and cordons. The placement snapshot must be loaded, because it has the CSINodes.
func (d *Diagnosis) CanMount(pod *corev1.Pod, limit nodelimit.Limit) bool {
	snapshot := d.Cluster.State.Placement()
	storage := snapshot.NewOverlay(0).Storage
	var drivers []string
	if request, err := placement.FromPod(pod); err == nil {
		drivers = volumes.NeededDrivers(snapshot, request)
	}

	suits := suitsPod(d, pod)
	lacksDriver := false
	for _, node := range d.StartedNodes() {
		if !suits(node) {
			continue
		}
		if volumes.MissingDriver(storage.Node(node.Name), drivers) == "" {
			return true
		}
		lacksDriver = true
	}

	failure := &restart.Failure{Pod: pod, Cause: restart.NewCause(restart.CauseNoNode, limit)}
	return !lacksDriver && decideGrowth(d, failure, limit, d.scalingUp[limit.String()]).Expected
}
