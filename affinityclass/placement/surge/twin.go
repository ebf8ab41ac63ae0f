package surge

import (
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Twin is how the Pods that leave would fare on a new node like one that is there: of its
// labels but the name, its taints but the passing ones and the cordon, its size, and with
// what the candidate runs by itself.
type Twin struct {
	Like, Type string    // the node, and its instance type, where it has one
	Refused    []Refused // Pods, by priority; it takes the others, all at once
	Machines   []Refused // the same of Machines, which come among the Pods
}

// Takes says whether a new node would take a Pod.
func (t *Twin) Takes(pod types.NamespacedName) bool {
	return !slices.ContainsFunc(t.Refused, func(r Refused) bool { return r.Pod == pod })
}

// PoolLabel names the NodePool of Karpenter that made a node.
const PoolLabel = "karpenter.sh/nodepool"

// types are new nodes of the other instance types that the candidate's pool makes, as far as
// there are such nodes; by type. They are asked where one like the candidate refuses somebody.
func (a *audit) types() ([]*Twin, error) {
	pool := a.candidate.Node.Labels[PoolLabel]
	if pool == "" || len(a.report.New.Refused)+len(a.report.New.Machines) == 0 {
		return nil, nil
	}
	models := map[string]*v1.Node{}
	for _, node := range a.others() {
		of := node.Labels[v1.LabelInstanceTypeStable]
		if node.Labels[PoolLabel] == pool && of != "" && of != a.report.New.Type && (models[of] == nil || node.Name < models[of].Name) {
			models[of] = node
		}
	}
	var all []*Twin
	for _, of := range slices.Sorted(maps.Keys(models)) {
		twin, err := a.twin(models[of])
		if err != nil {
			return nil, err
		}
		all = append(all, twin)
	}
	return all, nil
}

// added is a new node like another. Labels that name the other name the new one: beside the
// hostname, those by which drivers know a node.
func (a *audit) added(old *v1.Node) *v1.Node {
	node := old.DeepCopy()
	node.Name = "new-" + old.Name
	node.UID, node.Spec.Unschedulable, node.Spec.Taints = "", false, a.placeholder.Lasting(old.Spec.Taints)
	node.Status.Conditions = []v1.NodeCondition{{Type: v1.NodeReady, Status: v1.ConditionTrue}}
	for key := range old.Labels {
		if naming(old, key) {
			node.Labels[key] = node.Name
		}
	}
	return node
}

// naming says whether a label tells a node from all others, by its name. A zone or a region
// may be called as a node is.
func naming(node *v1.Node, key string) bool {
	value := node.Labels[key]
	if key == v1.LabelTopologyZone || key == v1.LabelTopologyRegion {
		return false
	}
	return value != "" && (value == node.Name || value == node.Labels[v1.LabelHostname])
}

// twin judges a new node, with what it would run by itself.
func (a *audit) twin(like *v1.Node) (*Twin, error) {
	node, with := a.added(like), a.emptied()
	with.SetNode(node, like.Name)
	for _, pod := range a.candidate.Pods {
		if !own(pod) || finished(pod) {
			continue
		}
		its := *pod
		its.Name, its.UID, its.Spec.NodeName = "new-"+pod.Name, "", node.Name
		request, err := placement.FromPod(&its)
		if err != nil {
			return nil, err
		}
		with.Place(request, node.Name)
	}
	twin := &Twin{Like: like.Name, Type: like.Labels[v1.LabelInstanceTypeStable]}
	_, all := a.everybody()
	twin.Refused, twin.Machines = a.refusals(with.Together(all, []string{node.Name})[0])
	for i := range a.report.Elsewhere { // a quota holds on every node
		place := &a.report.Elsewhere[i]
		if over := place.OverQuota(); over != nil && twin.Takes(place.Pod) {
			twin.Refused = append(twin.Refused, Refused{place.Pod, over, Classify(over)})
		}
	}
	return twin, nil
}
