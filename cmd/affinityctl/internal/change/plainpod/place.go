package plainpod

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/webhook/checks"
)

const (
	reasonNoUsableNodes = "NoUsableNodes"
	reasonTooFewDomains = "TooFewDomains"
)

// noClass stands for the class of a Pod that has none. It has every node, and no toleration.
var noClass = &affinityclass.Class{}

// placer finds the nodes for admitted plain Pods.
type placer struct {
	state *state.State
	scan  *scan.Scan
	pools *nodepool.Pools
	nodes map[string]*corev1.Node
	// ideal has the nodes without Pods, cordons and transient taints, so it shows only lasting obstacles.
	ideal *placement.Snapshot
	cache map[string]*Result
}

func newPlacer(st *state.State, scanned *scan.Scan) *placer {
	p := &placer{
		state: st, scan: scanned, pools: nodepool.Read(st),
		nodes: map[string]*corev1.Node{}, ideal: placement.NewSnapshot(), cache: map[string]*Result{},
	}

	ideal := &corev1.Node{} // SetNode copies it
	ideal.Status.Allocatable = corev1.ResourceList{corev1.ResourcePods: resource.MustParse("1")}
	for _, node := range p.pools.WithoutStartupTaints(state.Objects[*corev1.Node](st, state.Node)) {
		p.nodes[node.Name] = node
		ideal.Name, ideal.Labels = node.Name, node.Labels
		ideal.Spec.Taints = slices.DeleteFunc(slices.Clone(node.Spec.Taints), func(t corev1.Taint) bool { return taints.IsTransient(t.Key) })
		p.ideal.SetNode(ideal)
	}
	return p
}

// place returns the result of a Pod that has the constraints of a class, and avoids the excluded reservations.
func (p *placer) place(class *affinityclass.Class, pod *corev1.Pod, excluded []string) *Result {
	key := fmt.Sprint(class.Name(), excluded)
	if p.cache[key] == nil {
		p.cache[key] = p.evaluate(class, pod)
	}
	return p.cache[key]
}

func (p *placer) evaluate(class *affinityclass.Class, pod *corev1.Pod) *Result {
	r := &Result{Stage: Runs, Class: class.Name()}
	if p.state.Unread("", state.Node) != nil { // the report has a note about that
		return r
	}

	// 1. Ask the scheduler model about the present nodes.
	members, preview := p.preview(class, pod)
	var ready []*corev1.Node
	for _, candidate := range preview.Candidates {
		node := p.nodes[candidate.Node]
		r.Nodes = append(r.Nodes, node)
		if !node.Spec.Unschedulable && len(taints.Blocking(class, node)) == 0 {
			ready = append(ready, node)
		}
	}

	// 2. Ask whether an autoscaler adds nodes. Scan.ExpectsNode cannot decide that, because it ignores taints.
	pools, refusal := p.pools.Match(pod)
	r.HasNodePool = len(pools) > 0
	scalesFromZero := class.ScalesFromZero() && (p.state.Count(state.NodePool) == 0 || !p.pools.Own(class))

	// 3. Find what stops the Pod. Under scalesFromZero, a new node is like the present ones.
	switch {
	case r.HasNodePool:
	case scalesFromZero && len(r.Nodes) > 0:
		r.checkDomains(pod, func(key string) int { return countFutureDomains(class, members, r.Nodes, key) })
	case len(ready) > 0:
		r.checkDomains(pod, func(key string) int { return len(Domains(ready, key)) })
	case len(r.Nodes) > 0:
		r.stop(NoReadyNode, checks.ReasonNoReadyNodes, "every node that suits them is cordoned or not ready")
	case refusal != nil && (refusal.Limit != "" || refusal.NotReady) && !scalesFromZero:
		r.stop(NoReadyNode, checks.ReasonNoReadyNodes, "NodePool "+refusal.Pool+" is at its limit or not ready")
	case len(members) > 0:
		r.stopAtClosestNode(preview)
	case scalesFromZero: // an autoscaler adds a node
	case refusal != nil && refusal.Taint != "":
		r.stop(KeptOff, checks.ReasonNodesNotTolerated, "they do not tolerate the taint "+refusal.Taint+" of NodePool "+refusal.Pool)
	case class == noClass:
		r.stop(NoNode, checks.ReasonNoNodes, "the cluster has no nodes")
	default:
		r.stop(NoNode, checks.ReasonNoNodes, "no node matches "+class.String())
		if advice, _ := p.scan.ExpectsNode(class); len(advice.Fixes) > 0 {
			r.Repair = advice.Fixes[0].Line()
		}
	}
	return r
}

// preview returns the nodes of a class, and runs the scheduler model on them.
func (p *placer) preview(class *affinityclass.Class, pod *corev1.Pod) (members []*corev1.Node, _ *placement.Preview) {
	names := []string{} // nil would select all nodes
	for name, node := range p.nodes {
		if class.Has(node) {
			members, names = append(members, node), append(names, name)
		}
	}

	request, _ := placement.FromPod(pod) // only resource requests can be invalid
	return members, p.ideal.Preview(request, placement.Options{Nodes: names})
}

func (r *Result) stop(stage Stage, reason, cause string) {
	r.Stage, r.Reason, r.Cause = stage, reason, cause
}

// stopAtClosestNode explains a preview without candidates by a node that passes the most filters.
func (r *Result) stopAtClosestNode(preview *placement.Preview) {
	stage := preview.Stages[len(preview.Stages)-1]
	node, why := stage.Dropped[0].Node, stage.Dropped[0].Reason

	switch {
	case stage.Name == placement.StageTaints:
		r.stop(KeptOff, checks.ReasonNodesNotTolerated, "they do not tolerate the taint "+why.Term+" of node "+node)
	case stage.Name == placement.StageNodeSelector: // the node is in the class, so only an exclusion can reject it
		r.stop(KeptOff, reasonNoUsableNodes, "node "+node+" is reserved for other namespaces")
	case why.Lacks != "":
		r.stop(KeptOff, reasonNoUsableNodes, "node "+node+" lacks the label "+why.Lacks+", over which they must spread")
	default:
		r.stop(KeptOff, reasonNoUsableNodes, "node "+node+": "+why.String())
	}
	if preview.Total > 1 {
		r.Cause += ", and no other node suits them"
	}
}
