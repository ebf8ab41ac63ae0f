package surge_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

func plans() int { return draws.Size(8, 100) }

// planOutcomes counts the outcomes of executed plans.
type planOutcomes struct {
	plans, resumed, reserved, moved, promised, guessed, nowhere int
}

// missesOutcome reports whether some outcome has not occurred yet.
func (c *planOutcomes) missesOutcome() bool {
	return c.reserved == 0 || c.promised == 0 || c.nowhere == 0
}

// Random plans are executed step by step. Each placeholder must be scheduled on a predicted node
// outside the plan. Each evicted Pod must go to a predicted node, and every Pod that was guaranteed
// a node must get one.
func TestMaintenance_RandomPlansMatchScheduler(t *testing.T) {
	start := draws.Seed(t)
	d := &generator{Rand: rand.New(rand.NewPCG(start, 1))}
	specs := d.nodes()
	addNodes(t, specs...)
	t.Cleanup(func() { deleteGenerated(t) })
	var count planOutcomes
	var saved []float64 // moves in the given node order per move in the planned order
	for count.plans < plans() || count.missesOutcome() && count.plans < 4*plans() {
		fill(t, d)
		var names []string
		for _, i := range d.Perm(len(specs))[:2+d.IntN(3)] {
			names = append(names, specs[i].Name)
		}
		plan := buildPlan(t, d, names)
		if plan.Cost.Moves > 0 {
			saved = append(saved, float64(plan.Given.Moves)/float64(plan.Cost.Moves))
		}
		count.plans++
		if left := count.execute(t, plan, d.IntN(3)); len(left) > 0 {
			count.resumed++
			count.execute(t, buildPlan(t, d, left), len(left))
		}
		replace(t, d)
	}
	slices.Sort(saved)
	t.Logf("%+v", count)
	t.Logf("moves of the order given, for one of the plan: median %.2f, least %.2f, most %.2f", saved[len(saved)/2], saved[0], saved[len(saved)-1])
	if count.missesOutcome() {
		t.Errorf("%+v: the generated cases do not cover every outcome", count)
	}
}

// buildPlan returns a maintenance plan for the nodes, computed as affinityctl does.
func buildPlan(t *testing.T, d *generator, names []string) *maintenance.Plan {
	t.Helper()
	plan, err := maintenance.Make(maintenanceRequest(t, names, 1+d.IntN(2)))
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

// maintenanceRequest returns the request for such a plan.
func maintenanceRequest(t *testing.T, names []string, parallel int) *maintenance.Question {
	t.Helper()
	now := listCluster(t)
	q, all := now.drain(names[0], surge.DrainSized), now.pods.Items
	m := &maintenance.Question{
		Snapshot: q.Snapshot, Parallel: parallel, Placeholder: q.Placeholder, Mode: func(*corev1.Node) surge.Mode { return surge.DrainSized },
	}
	for i := range all {
		if all[i].Spec.NodeName == "" {
			request, err := placement.FromPod(&all[i])
			if err != nil {
				t.Fatal(err)
			}
			m.Waiting = append(m.Waiting, request)
		}
	}
	for i := range now.nodes.Items {
		m.Hosts = append(m.Hosts, &now.nodes.Items[i])
	}
	for _, name := range names {
		at := slices.IndexFunc(m.Hosts, func(n *corev1.Node) bool { return n.Name == name })
		candidate := &surge.Candidate{Node: m.Hosts[at]}
		for i := range all {
			if all[i].Spec.NodeName == name {
				candidate.Pods = append(candidate.Pods, &all[i])
			}
		}
		m.Nodes = append(m.Nodes, candidate)
	}
	return m
}

// execute runs a plan but abandons it after the given number of steps. It returns the nodes that
// are still cordoned.
func (c *planOutcomes) execute(t *testing.T, plan *maintenance.Plan, steps int) []string {
	t.Helper()
	out := cordoned(t)
	for i := range plan.Steps {
		if steps > 0 && i == steps {
			return out
		}
		step := &plan.Steps[i]
		if len(step.Cordon) > 0 {
			cordon(t, step.Cordon...)
			out = append(out, step.Cordon...)
		}
		for _, placeholder := range step.Placeholders {
			c.reserve(t, &placeholder, out)
		}
		c.drain(t, step)
		for _, name := range step.Nodes {
			uncordon(t, name)
			out = slices.DeleteFunc(out, func(other string) bool { return other == name })
		}
	}
	return out
}

func cordoned(t *testing.T) (names []string) {
	t.Helper()
	var nodes corev1.NodeList
	if err := api.List(cleanupContext(t), &nodes); err != nil {
		t.Fatal(err)
	}
	for i := range nodes.Items {
		if nodes.Items[i].Spec.Unschedulable {
			names = append(names, nodes.Items[i].Name)
		}
	}
	return names
}

// reserve has the real scheduler place a placeholder, and then deletes it.
func (c *planOutcomes) reserve(t *testing.T, p *maintenance.Placeholder, out []string) {
	t.Helper()
	pod := p.Pod.DeepCopy()
	create(t, pod)
	harness.Eventually(t, func() error {
		if err := api.Get(t.Context(), client.ObjectKeyFromObject(pod), pod); err != nil {
			return err
		}
		if pod.Spec.NodeName == "" && (p.Sure || !unschedulable(pod)) {
			return fmt.Errorf("the placeholder for %s has no node, and is sure to find one of %v: %t; %v", p.For, p.Hosts, p.Sure, pod.Status.Conditions)
		}
		return nil
	})
	switch on := pod.Spec.NodeName; {
	case on != "" && !slices.Contains(p.Hosts, on), slices.Contains(out, on):
		t.Errorf("the placeholder for %s is on %s, the plan named %v; %v are to be empty", p.For, on, p.Hosts, out)
	case on != "":
		c.reserved++
	}
	deletePlaceholder(t, pod)
}

// prediction holds a plan's predictions for the Pods of one owner. Recreated Pods have new names,
// so they are matched by owner.
type prediction struct {
	hosts []string
	sure  int
	new   []corev1.Pod
}

// drain evicts the Pods on the nodes of a step and compares the result with the plan.
func (c *planOutcomes) drain(t *testing.T, step *maintenance.Step) {
	t.Helper()
	l, fates := evictedPods{map[types.UID]bool{}, map[types.UID]int{}, nil}, map[types.UID]*prediction{}
	for _, pod := range generatedPods(t) {
		owner, key := metav1.GetControllerOf(&pod).UID, client.ObjectKeyFromObject(&pod)
		l.pods[owner]++
		at := slices.IndexFunc(step.Places, func(p maintenance.Place) bool { return p.Object == key })
		if at < 0 {
			if l.stayed[pod.UID] = true; slices.Contains(step.Nodes, pod.Spec.NodeName) {
				t.Errorf("%s is on %s, but the plan does not mention it", pod.Name, pod.Spec.NodeName)
			}
			continue
		}
		if fates[owner] == nil {
			fates[owner] = &prediction{hosts: step.Places[at].Hosts}
		}
		if step.Places[at].Sure {
			fates[owner].sure++
		}
		evict(t, &pod)
	}
	harness.Eventually(t, func() error { return l.recreated(t) })
	awaitScheduling(t)
	// An uncordoned node keeps its taint for a moment.
	harness.Eventually(t, func() error { return checkGuaranteedPods(t, &l, fates) })
	for _, of := range fates {
		c.checkPlacement(t, step, of)
	}
}

// checkGuaranteedPods returns nil once every Pod that was guaranteed a node has one. It records the
// new Pods.
func checkGuaranteedPods(t *testing.T, l *evictedPods, fates map[types.UID]*prediction) error {
	t.Helper()
	for _, of := range fates {
		of.new = nil
	}
	for _, pod := range generatedPods(t) {
		if !l.stayed[pod.UID] {
			of := fates[metav1.GetControllerOf(&pod).UID]
			of.new = append(of.new, pod)
		}
	}
	for _, of := range fates {
		waiting := slices.DeleteFunc(slices.Clone(of.new), func(p corev1.Pod) bool { return p.Spec.NodeName != "" })
		if bound := len(of.new) - len(waiting); bound < of.sure {
			return fmt.Errorf("%d of %d Pods like %s have a node, and %d were sure to: %v", bound, len(of.new), waiting[0].Name, of.sure, waiting[0].Status.Conditions)
		}
	}
	return nil
}

func (c *planOutcomes) checkPlacement(t *testing.T, step *maintenance.Step, of *prediction) {
	t.Helper()
	bound := 0
	for _, pod := range of.new {
		switch on := pod.Spec.NodeName; {
		case on == "" && len(of.hosts) == 0:
			c.nowhere++
		case on != "":
			bound++
			if !slices.Contains(of.hosts, on) {
				t.Errorf("%s left %v for %s, and may go to %v by the plan", pod.Name, step.Nodes, on, of.hosts)
			}
		}
	}
	c.moved, c.promised, c.guessed = c.moved+bound, c.promised+of.sure, c.guessed+len(of.new)-of.sure
}
