package surge

import (
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file checks whether the Pods evicted by a drain would fit on a newly added node. "The
// candidate" is the node to be drained.

// Twin is the result of placing the evicted Pods on a new node modelled on an existing one. The new
// node has the same size, labels and permanent taints, but a different name. It runs the
// candidate's DaemonSet and static Pods.
type Twin struct {
	Like, Type string    // the existing node, and its instance type if it has one
	Refused    []Refused // rejected Pods in priority order, then those over quota; all others fit together
	Machines   []Refused // rejected Machines, which are placed together with the Pods
}

// Takes reports whether the Pod fits on the new node.
func (t *Twin) Takes(pod types.NamespacedName) bool {
	return !slices.ContainsFunc(t.Refused, func(r Refused) bool { return r.Pod == pod })
}

// PoolLabel is the label that names a node's Karpenter NodePool.
const PoolLabel = "karpenter.sh/nodepool"

// evaluateOtherTypes evaluates a new node of each other instance type that exists in the
// candidate's pool, sorted by type. It does so only if a node like the candidate rejects something.
// Audit must have stored the result for that node in Report.New.
func (a *auditor) evaluateOtherTypes() ([]*Twin, error) {
	pool := a.candidate.Node.Labels[PoolLabel]
	sameTypeFitsAll := len(a.report.New.Refused)+len(a.report.New.Machines) == 0
	if pool == "" || sameTypeFitsAll {
		return nil, nil
	}

	// For each type, the first node by name is the model.
	models := map[string]*v1.Node{}
	for _, node := range a.otherNodes() {
		instanceType := node.Labels[v1.LabelInstanceTypeStable]
		if node.Labels[PoolLabel] != pool || instanceType == "" || instanceType == a.report.New.Type {
			continue
		}
		if model := models[instanceType]; model == nil || node.Name < model.Name {
			models[instanceType] = node
		}
	}

	var all []*Twin
	for _, instanceType := range slices.Sorted(maps.Keys(models)) {
		twin, err := a.evaluateTwin(models[instanceType])
		if err != nil {
			return nil, err
		}
		all = append(all, twin)
	}
	return all, nil
}

// newNodeLike returns a new node modelled on old. Labels that identify old by name, such as the
// hostname and CSI topology labels, get the new name.
func (a *auditor) newNodeLike(old *v1.Node) *v1.Node {
	node := old.DeepCopy()
	node.Name = "new-" + old.Name
	node.UID = ""
	node.Spec.Unschedulable = false
	node.Spec.Taints = a.Placeholder.Lasting(old.Spec.Taints) // the user's settings, without the guessed Marks
	node.Status.Conditions = []v1.NodeCondition{{Type: v1.NodeReady, Status: v1.ConditionTrue}}

	for key := range old.Labels {
		if identifiesNode(old, key) {
			node.Labels[key] = node.Name
		}
	}
	return node
}

// identifiesNode reports whether the label's value is the node's name or hostname. Zone and region
// labels never count, even if they have the same value.
func identifiesNode(node *v1.Node, key string) bool {
	value := node.Labels[key]
	if key == v1.LabelTopologyZone || key == v1.LabelTopologyRegion {
		return false
	}
	return value != "" && (value == node.Name || value == node.Labels[v1.LabelHostname])
}

// evaluateTwin places the evicted Pods on a new node that runs the candidate's DaemonSet and static
// Pods.
func (a *auditor) evaluateTwin(like *v1.Node) (*Twin, error) {
	node := a.newNodeLike(like)
	overlay := a.newDrainedOverlay()
	overlay.SetNode(node, like.Name) // copies the CSI drivers and devices of like

	for _, pod := range a.candidate.Pods {
		if !isNodeLocal(pod) || isFinished(pod) {
			continue
		}

		copied := *pod
		copied.Name = "new-" + pod.Name
		copied.UID = ""
		copied.Spec.NodeName = node.Name
		request, err := placement.FromPod(&copied)
		if err != nil {
			return nil, err
		}
		overlay.Place(request, node.Name)
	}

	_, evicted := a.allEvicted()
	onNode := overlay.Together(evicted, []string{node.Name})[0] // one result for each node
	twin := &Twin{Like: like.Name, Type: like.Labels[v1.LabelInstanceTypeStable]}
	twin.Refused, twin.Machines = a.splitRefusals(onNode)

	// Together ignores quotas, but they apply on a new node too. placeEvicted has already checked them.
	for i := range a.report.Elsewhere {
		place := &a.report.Elsewhere[i]
		if reason := place.OverQuota(); reason != nil && twin.Takes(place.Pod) {
			twin.Refused = append(twin.Refused, Refused{Pod: place.Pod, Reason: reason, Class: Classify(reason)})
		}
	}
	return twin, nil
}
