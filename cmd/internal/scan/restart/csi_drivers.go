package restart

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
)

// This file finds new Pods that would get a node without the CSI driver of one of their volumes, and never start.
// kube-scheduler allows that, so the placement engine does too, and its results are corrected here.
// A plan lists the Pods that the restart of one workload replaces, with one step for each Pod.
//
// An inline volume always needs its driver. The driver of a claim counts if any node has it, because a provisioner
// need not be a CSI driver. A node is not checked if it has no CSINode, or if the change removes a taint from it,
// because the driver may then start there.

// stageCSIDriver is the Stage of a Reason whose Term is a missing driver. The scheduler has no such filter.
const stageCSIDriver = "csi_driver"

// checkDrivers edits the result of a plan. The restart fails if all nodes of a new Pod lack a driver, and is unknown if
// a move exposes a running Pod to some that do.
//
// A workload without a running Pod has nothing with which one scan could compare its nodes. checkDrivers returns its
// DriverRisk instead, so that package compare can find whether a change adds to that.
func (s Simulator) checkDrivers(p *plan, input *placement.Restart, result *placement.RestartResult) (ofFirstPods DriverRisk) {
	startsFirstPods := p.trigger == Idle || !slices.ContainsFunc(p.workload.Pods(), (*admit.Item).IsScheduled)
	reasons := make([]*placement.Reason, len(p.steps))
	failures := 0
	var doubt string
	for i, r := range p.steps {
		if !r.createsPod() || r.keepsNodes || p.trigger == Neighbour || !r.mayHaveVolumes() {
			continue
		}

		gaps, working := s.findDriverGaps(p, r, input.Replicas[i].Request)
		switch {
		case len(gaps) == 0:
		case len(working) == 0:
			reasons[i] = &placement.Reason{Stage: stageCSIDriver, Term: gaps[0].driver, Rule: gaps[0].String()}
			failures++
		case startsFirstPods:
			ofFirstPods.add(gaps, working)
		case r.oldPodRuns() && doubt == "":
			doubt = s.describeNewRisk(p, r, gaps, working)
		}
	}

	if failures > 0 { // this replaces any other failure, which an autoscaler could seem to resolve
		*result = placement.RestartResult{Reasons: reasons, Pending: failures, Conflicts: failures}
	} else if doubt != "" {
		result.Unknown = append(result.Unknown, doubt)
		result.DependsOnRoom = false
	}
	return ofFirstPods
}

// DriverGap is a node that a new Pod can get, and a driver that it would lack there.
type DriverGap struct{ node, driver string }

func (g DriverGap) String() string {
	return fmt.Sprintf("node %s lacks the CSI driver %s", g.node, g.driver)
}

// Doubt says why a Pod that has other nodes too is not known to start.
func (g DriverGap) Doubt() string {
	return "it may get a node on which its volume cannot be mounted: " + g.String()
}

// DriverRisk describes a workload whose new Pods can get both nodes with their CSI drivers and nodes without them. It is
// zero for any other workload.
type DriverRisk struct {
	Gaps    []DriverGap
	Working sets.Set[string] // the nodes that have the drivers
}

func (r *DriverRisk) add(gaps []DriverGap, working []string) {
	if r.Working == nil {
		r.Working = sets.New[string]()
	}
	r.Working.Insert(working...)

	known := sets.New(r.Gaps...)
	r.Gaps = append(r.Gaps, slices.DeleteFunc(gaps, known.Has)...)
}

// findDriverGaps splits the possible nodes of a new Pod by whether they have its drivers. It returns no nodes if every
// node of the cluster has them.
func (s Simulator) findDriverGaps(p *plan, r step, request *placement.Request) (gaps []DriverGap, working []string) {
	snapshot := s.Admitted.Cluster.State.Placement()
	missing := s.missingDrivers(volumes.NeededDrivers(snapshot, request))
	if len(missing) == 0 {
		return nil, nil
	}

	for _, node := range s.eligibleNodes(snapshot.Overlay(), p, r, request) {
		if driver := missing[node]; driver != "" {
			gaps = append(gaps, DriverGap{node: node, driver: driver})
		} else {
			working = append(working, node)
		}
	}
	return gaps, working
}

// eligibleNodes returns the nodes that the scheduler could choose for a Pod of a step. A node that is only full counts,
// because it can have room by the time of the restart.
func (s Simulator) eligibleNodes(overlay *placement.Overlay, p *plan, r step, request *placement.Request) []string {
	overlay.Scheduler = s.Scheduler
	if r.hasOldPod() { // it must not satisfy the Pod affinity of its replacement
		overlay.Drain("", []types.NamespacedName{{Namespace: r.oldPod.Object.Namespace, Name: r.oldPod.Object.Name}})
	}
	return overlay.Eligible(request, placement.Options{Limit: maxSchedulingSteps / int64(len(p.steps)), Done: s.Done})
}

// describeNewRisk returns the doubt about the first gap that is new for the running Pod of a step, or "". A Pod that may
// stay on its node is no worse off for a node that it could get before too, unless the driver is that of a new volume.
func (s Simulator) describeNewRisk(p *plan, r step, gaps []DriverGap, working []string) string {
	cluster, planner := s.Admitted.Cluster, planner{s.Admitted}
	mayStay := slices.Contains(working, r.oldPod.Node)
	old, err := placement.FromPod(r.oldPod.ExistingPod())
	if err != nil || !mayStay && planner.isNewcomer(p) {
		return gaps[0].Doubt()
	}

	before := cluster.State.Placement().Overlay()
	for _, gap := range gaps {
		node := cluster.Node(gap.node)
		if earlier := planner.beforeChange(node); earlier == nil {
			before.RemoveNode(gap.node)
		} else if earlier != node {
			before.SetNode(earlier, gap.node)
		}
	}

	couldUse := sets.New(s.eligibleNodes(before, p, r, old.Recreated())...)
	oldDrivers := volumes.NeededDrivers(cluster.State.Placement(), old)
	for _, gap := range gaps {
		if !couldUse.Has(gap.node) || !slices.Contains(oldDrivers, gap.driver) {
			return gap.Doubt()
		}
	}
	return ""
}

// mayHaveVolumes reports whether the source of a step's new Pod has volumes or claim templates.
func (r step) mayHaveVolumes() bool {
	from := r.newPod.Source.NextPodSource()
	template := r.newPod.Source.Workload.Template()
	hasClaimTemplates := template != nil && len(template.TemplateOf.Status.ClaimTemplates) > 0
	return from.HasFullSpec() && (len(from.FullSpec.Volumes) > 0 || hasClaimTemplates)
}

// missingDrivers returns, for each node that lacks one of the drivers, the first that it lacks.
func (s Simulator) missingDrivers(drivers []string) map[string]string {
	key := fmt.Sprintf("%q", drivers)
	if missing, cached := s.Cache.missingDrivers[key]; cached {
		return missing
	}

	cluster, planner := s.Admitted.Cluster, planner{s.Admitted}
	storage := cluster.State.Placement().NewOverlay(0).Storage
	missing := map[string]string{}
	for _, node := range cluster.Nodes() {
		driver := volumes.MissingDriver(storage.Node(node.Name), drivers)
		if driver != "" && !planner.losesTaint(node) { // the storage plugin may start once a taint is gone
			missing[node.Name] = driver
		}
	}

	if s.Cache.missingDrivers == nil {
		s.Cache.missingDrivers = map[string]map[string]string{}
	}
	s.Cache.missingDrivers[key] = missing
	return missing
}

// losesTaint reports whether the predicted change leaves a node with fewer taints.
func (p planner) losesTaint(node *corev1.Node) bool {
	before := p.beforeChange(node)
	return before != nil && len(node.Spec.Taints) < len(before.Spec.Taints)
}
