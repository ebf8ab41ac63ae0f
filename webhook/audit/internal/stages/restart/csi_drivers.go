package restart

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/component-helpers/storage/volume"
	"k8s.io/utils/ptr"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/volumes"
)

// This file finds new Pods that would get a node without the CSI driver of one of their volumes, and never start.
// kube-scheduler allows that, so the placement engine does too, and its results are corrected here.
// A plan lists the Pods that the restart of one workload replaces, with one step for each Pod.

// stageCSIDriver is the Stage of a Reason whose Term is a missing driver. The scheduler has no such filter.
const stageCSIDriver = "csi_driver"

// checkDrivers edits the result of a plan. The restart fails if all nodes of a new Pod lack a driver, and is unknown if
// a move exposes a running Pod to some that do.
//
// A workload without a running Pod has nothing with which one scan could compare its nodes. checkDrivers returns its
// DriverRisk instead, so that package compare can find whether a change adds to that.
func (s Simulator) checkDrivers(p *plan, with admit.Variant, result *placement.RestartResult) (ofFirstPods DriverRisk) {
	startsFirstPods := p.trigger == Idle || !slices.ContainsFunc(p.workload.Pods(), (*admit.Item).IsScheduled)
	reasons := make([]*placement.Reason, len(p.steps))
	failures := 0
	var doubt string
	for i, r := range p.steps {
		if !r.createsPod() || r.keepsNodes || p.trigger == Neighbour {
			continue
		}

		gaps, working := s.findDriverGaps(r, with)
		switch {
		case len(gaps) == 0:
		case len(working) == 0:
			reasons[i] = &placement.Reason{Stage: stageCSIDriver, Term: gaps[0].driver, Rule: gaps[0].String()}
			failures++
		case startsFirstPods:
			ofFirstPods.add(gaps, working)
		case r.oldPodRuns() && doubt == "":
			doubt = s.describeNewRisk(p, r, with, gaps)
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

// findDriverGaps splits the possible nodes of a new Pod by whether they have its drivers. It returns no nodes if the Pod
// needs no driver.
func (s Simulator) findDriverGaps(r step, with admit.Variant) (gaps []DriverGap, working []string) {
	pod, drivers := s.neededDrivers(r, with)
	if len(drivers) == 0 {
		return nil, nil
	}

	cluster, planner := s.Admitted.Cluster, planner{s.Admitted}
	storage := cluster.State.Placement().NewOverlay(0).Storage
	canUse := s.newNodeFilter(pod)
	for _, node := range cluster.Nodes() {
		if !canUse(node) {
			continue
		}
		driver := volumes.MissingDriver(storage.Node(node.Name), drivers)
		if driver == "" || planner.losesTaint(node) { // the storage plugin may start once a taint is gone
			working = append(working, node.Name)
		} else {
			gaps = append(gaps, DriverGap{node: node.Name, driver: driver})
		}
	}
	return gaps, working
}

// describeNewRisk returns the doubt about the first gap that is new for the running Pod of a step, or "". A Pod that may
// stay on its node is no worse off for a node that it could get before too.
func (s Simulator) describeNewRisk(p *plan, r step, with admit.Variant, gaps []DriverGap) string {
	cluster, planner := s.Admitted.Cluster, planner{s.Admitted}
	old := r.oldPod.ExistingPod()
	old.Spec.NodeName = ""
	couldUse, canUse := s.newNodeFilter(old), s.newNodeFilter(s.Admitted.NextPod(r.newPod, with))

	mustLeave := !canUse(cluster.Node(r.oldPod.Node)) && planner.isNewcomer(p)
	for _, gap := range gaps {
		if mustLeave || !couldUse(planner.beforeChange(cluster.Node(gap.node))) {
			return gap.Doubt()
		}
	}
	return ""
}

// neededDrivers returns the new Pod of a step, and those of its CSI drivers that the scheduler does not check.
func (s Simulator) neededDrivers(r step, with admit.Variant) (*corev1.Pod, []string) {
	from := r.newPod.Source.NextPodSource()
	template := r.newPod.Source.Workload.Template()
	hasClaimTemplates := template != nil && len(template.TemplateOf.Status.ClaimTemplates) > 0
	hasVolumes := from.HasFullSpec() && (len(from.FullSpec.Volumes) > 0 || hasClaimTemplates)
	if !hasVolumes { // building a Pod is expensive
		return nil, nil
	}

	request, err := s.newRequest(r, with)
	if err != nil {
		return nil, nil // inputOf has reported the error
	}
	var presentNode string
	if r.hasOldPod() {
		presentNode = r.oldPod.Node
	} else if r.newPod.Sample != nil {
		presentNode = r.newPod.Sample.Node
	}

	pod := s.Admitted.NextPod(r.newPod, with)
	snapshot := s.Admitted.Cluster.State.Placement()
	return pod, slices.DeleteFunc(volumes.NeededDrivers(snapshot, pod, request, presentNode), func(name string) bool {
		driver := snapshot.NewOverlay(0).Storage.Driver(name)
		return driver != nil && ptr.Deref(driver.Spec.PreventPodSchedulingIfMissing, false)
	})
}

// newNodeFilter returns a function that reports whether a node, which may be nil, suits the constraints and the bound
// volumes of a Pod.
func (s Simulator) newNodeFilter(pod *corev1.Pod) func(*corev1.Node) bool {
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	bound := s.Admitted.Cluster.State.Placement().BoundVolumes(pod.Namespace, controller.ClaimsOf(&pod.Spec))
	return func(node *corev1.Node) bool {
		if node == nil {
			return false
		}
		if namesOtherNode := pod.Spec.NodeName != "" && pod.Spec.NodeName != node.Name; namesOtherNode {
			return false
		}
		isOutOfReach := func(pv *corev1.PersistentVolume) bool { return volume.CheckNodeAffinity(pv, node.Labels) != nil }
		return constraints.NodeAccepts(node, pod.Spec.Tolerations, required) && !slices.ContainsFunc(bound, isOutOfReach)
	}
}

// losesTaint reports whether the predicted change leaves a node with fewer taints.
func (p planner) losesTaint(node *corev1.Node) bool {
	before := p.beforeChange(node)
	return before != nil && len(node.Spec.Taints) < len(before.Spec.Taints)
}
