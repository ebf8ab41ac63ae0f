package maintenance

import (
	"cmp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// This file converts a simulated sequence of node drains into the steps of a maintenance plan.

// planBuilder converts a simulation into Steps and works out which placements are certain.
type planBuilder struct {
	*simulation
	cordoned map[int]bool
	left     []int // entries evicted so far, those of the current step last
	// now is the cluster without the evicted Pods, so conclusions from it hold wherever they went.
	now *placement.Overlay
	// pendingHosts holds, for each entry of Waiting, the nodes that could have taken it so far.
	pendingHosts []sets.Set[string]
}

// buildPlan converts the simulation into a Plan.
func (r *simulation) buildPlan(given Cost) (*Plan, error) {
	t, plan := &planBuilder{simulation: r, cordoned: map[int]bool{}}, &Plan{Cost: r.cost, Given: given}
	t.pendingHosts = make([]sets.Set[string], len(r.Waiting))
	for i, node := range r.Nodes {
		t.cordoned[i] = node.Node.Spec.Unschedulable
	}
	for g := range r.results {
		step, err := t.buildStep(g)
		if err != nil {
			return nil, err
		}
		plan.Steps = append(plan.Steps, *step)
	}
	plan.Competing = len(t.competingRequests())
	return plan, nil
}

func (t *planBuilder) buildStep(g int) (*Step, error) {
	now := &t.results[g]
	t.left = append(slices.DeleteFunc(t.left, func(i int) bool { return slices.Contains(now.leaving, i) }), now.leaving...)
	t.now = t.overlayForStep(g)
	t.removeFromOverlay(t.now, t.left)
	t.findPendingHosts()
	step := &Step{Places: t.buildPlaces(now), Holds: now.holds}
	for _, i := range t.groups[g] {
		step.Nodes = append(step.Nodes, t.Nodes[i].Node.Name)
	}
	for _, i := range t.cordonedAt(g) {
		if !t.cordoned[i] {
			step.Cordon, t.cordoned[i] = append(step.Cordon, t.Nodes[i].Node.Name), true
		}
	}
	return step, t.addPlaceholders(g, step)
}

// buildPlaces returns the destinations of the Pods and Machines evicted in one step.
func (t *planBuilder) buildPlaces(now *stepResult) []Place {
	requests, competing := t.evictedRequests(t.left), t.competingRequests()
	first := len(t.left) - len(now.leaving)
	places := make([]Place, len(now.leaving))
	for i, of := range now.leaving {
		e, others := &t.evicted[of], slices.Concat(requests[:first+i], requests[first+i+1:])
		places[i] = Place{
			Object: e.NamespacedName, Machine: e.pod == nil, From: now.from[i], Node: now.to[i], Preview: now.previews[i],
			Hosts: t.now.Possible(e.request, slices.Concat(others, competing)), Returns: surge.Returns(e.request, t.names...), Request: e.request,
		}
		if (&surge.Place{Preview: now.previews[i]}).OverQuota() != nil {
			places[i].Hosts = nil // a quota applies on every node
		}
		if e.pod != nil {
			places[i].Unmanaged, places[i].EmptyDir = metav1.GetControllerOfNoCopy(e.pod) == nil, hasEmptyDir(e.pod)
		}
		others = append(others, t.rivalsOf(e.request, places[i].Hosts)...)
		places[i].Sure = now.previews[i].Verdict == placement.Fits && !places[i].Returns && !places[i].Unmanaged && t.now.Assured(e.request, others)
	}
	slices.SortStableFunc(places, func(a, b Place) int { return cmp.Compare(a.From, b.From) })
	return places
}

func (p *planner) evictedRequests(of []int) []*placement.Request {
	requests := make([]*placement.Request, len(of))
	for i, number := range of {
		requests[i] = p.evicted[number].request
	}
	return requests
}
