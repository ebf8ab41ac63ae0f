package surge_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

func size() int { return draws.Size(20, 200) }

// services is how many Deployments share the nodes.
const services = 16

// drainOutcomes counts the outcomes of the drains.
type drainOutcomes struct{ drains, absorbed, moved, stuck, nowhere int }

// missesOutcome reports whether some outcome has not occurred yet.
func (c *drainOutcomes) missesOutcome() bool {
	return c.absorbed == 0 || c.moved == 0 || c.nowhere == 0
}

// Random drains are audited and then performed. The placeholder must go to a node that the audit
// named, or stay Pending if it named none. A Pod that the audit could not place must stay Pending,
// and every other Pod must go to a node in its accept set.
func TestDrain_RandomDrainsMatchAudit(t *testing.T) {
	start := draws.Seed(t)
	d := &generator{Rand: rand.New(rand.NewPCG(start, 0))}
	specs := d.nodes()
	addNodes(t, specs...)
	t.Cleanup(func() { deleteGenerated(t) })
	agent := daemonSet()
	create(t, agent)
	t.Cleanup(func() {
		if err := api.Delete(cleanupContext(t), agent); err != nil {
			t.Error(err)
		}
	})
	var count drainOutcomes
	for count.drains < size() || count.missesOutcome() && count.drains < 4*size() {
		fill(t, d)
		candidate := specs[d.IntN(len(specs))].Name
		mode := pick(d, surge.DrainSized, surge.WholeNode)
		q := readDrainRequest(t, candidate, mode)
		report := audit(t, q)
		if len(report.Leaving) == 0 {
			replace(t, d)
			continue
		}
		accepts := acceptSets(t, q, report)
		count.drains++
		cordon(t, candidate)
		count.reserved(t, report)
		count.execute(t, report, accepts)
		uncordon(t, candidate)
		replace(t, d)
	}
	t.Logf("%+v", count)
	if count.missesOutcome() {
		t.Errorf("%+v: the generated cases do not cover every outcome", count)
	}
}

// acceptSets returns the accept set of each evicted Pod: the nodes that could take it, wherever and
// in whatever order the other Pods are placed.
func acceptSets(t *testing.T, q *surge.Question, r *surge.Report) map[types.NamespacedName][]string {
	t.Helper()
	requests := map[types.NamespacedName]*placement.Request{}
	for _, pod := range pods(t) {
		if key := client.ObjectKeyFromObject(&pod); slices.Contains(r.Leaving, key) {
			pod.Spec.NodeName = "" // as its controller would recreate it
			request, err := placement.FromPod(&pod)
			if err != nil {
				t.Fatal(err)
			}
			requests[key] = request
		}
	}
	drained, nodes := q.Snapshot.Drain(r.Candidate, r.Leaving), map[types.NamespacedName][]string{}
	for key, request := range requests {
		others := maps.Clone(requests)
		delete(others, key)
		nodes[key] = drained.Possible(request, slices.Collect(maps.Values(others)))
	}
	return nodes
}

// fill creates random Deployments until enough of them are fully scheduled.
func fill(t *testing.T, d *generator) {
	t.Helper()
	for {
		awaitScheduling(t)
		names := map[string]bool{}
		for _, pod := range generatedPods(t) {
			if pod.Spec.NodeName == "" {
				remove(t, pod.Labels["app"])
				names = nil
				break
			}
			names[pod.Labels["app"]] = true
		}
		if names == nil {
			continue
		}
		if len(names) >= services {
			return
		}
		object := d.deployment()
		create(t, object)
		harness.Eventually(t, func() error {
			if found := len(pods(t, client.MatchingLabels{"app": object.Name})); found != int(*object.Spec.Replicas) {
				return fmt.Errorf("%d Pods of %s, want %d", found, object.Name, *object.Spec.Replicas)
			}
			return nil
		})
	}
}

// replace deletes a Deployment, so that the next drain sees a different cluster.
func replace(t *testing.T, d *generator) {
	t.Helper()
	awaitScheduling(t)
	all := generatedPods(t)
	remove(t, all[d.IntN(len(all))].Labels["app"])
}

// deleteGenerated deletes all generated objects, because the next test reuses their names.
func deleteGenerated(t *testing.T) {
	t.Helper()
	names := map[string]bool{}
	for _, pod := range generatedPods(t) {
		names[pod.Labels["app"]] = true
	}
	for name := range names {
		remove(t, name)
	}
}

// generatedPods returns the Pods of the random Deployments.
func generatedPods(t *testing.T) []corev1.Pod {
	t.Helper()
	found := slices.DeleteFunc(pods(t), func(p corev1.Pod) bool { return p.Labels["kind"] == "" })
	slices.SortFunc(found, func(a, b corev1.Pod) int {
		return a.CreationTimestamp.Compare(b.CreationTimestamp.Time)
	})
	return found
}

// awaitScheduling waits until the scheduler has decided on every Pod.
func awaitScheduling(t *testing.T) {
	t.Helper()
	harness.Eventually(t, func() error {
		for _, pod := range pods(t) {
			if pod.DeletionTimestamp != nil || pod.Spec.NodeName == "" && !unschedulable(&pod) {
				return fmt.Errorf("pod %s is not decided on: %v", pod.Name, pod.Status.Conditions)
			}
		}
		return nil
	})
}

// reserved lets the real scheduler place the placeholder.
func (c *drainOutcomes) reserved(t *testing.T, r *surge.Report) {
	t.Helper()
	if r.Placeholder == nil {
		return
	}
	placeholder := reserve(t, r)
	harness.Eventually(t, func() error {
		if err := api.Get(t.Context(), client.ObjectKeyFromObject(placeholder), placeholder); err != nil {
			return err
		}
		if placeholder.Spec.NodeName == "" && !unschedulable(placeholder) {
			return fmt.Errorf("the placeholder is not decided on: %v", placeholder.Status.Conditions)
		}
		return nil
	})
	absorb, node := r.Size().Absorb, placeholder.Spec.NodeName
	if node != "" && !slices.Contains(absorb, node) || node == "" && len(absorb) > 0 {
		t.Errorf("the placeholder for %s is on %q, the audit named %v", r.Candidate, node, absorb)
	}
	if node != "" {
		c.absorbed++
	}
	deletePlaceholder(t, placeholder)
}

// evictedPods tracks the evicted Pods by owner, because recreated Pods have new names.
type evictedPods struct {
	stayed map[types.UID]bool     // Pods on other nodes
	pods   map[types.UID]int      // number of Pods per owner, including those that stay
	nodes  map[types.UID][]string // nodes that each owner's new Pods may be bound to
}

// execute evicts the Pods and compares the result with the audit.
func (c *drainOutcomes) execute(t *testing.T, r *surge.Report, accepts map[types.NamespacedName][]string) {
	t.Helper()
	l := evictedPods{map[types.UID]bool{}, map[types.UID]int{}, map[types.UID][]string{}}
	for _, pod := range generatedPods(t) {
		owner := metav1.GetControllerOf(&pod).UID
		l.pods[owner]++
		key := client.ObjectKeyFromObject(&pod)
		if !slices.Contains(r.Leaving, key) {
			l.stayed[pod.UID] = true
			continue
		}
		l.nodes[owner] = accepts[key]
		evict(t, &pod)
	}
	harness.Eventually(t, func() error { return l.recreated(t) })
	awaitScheduling(t)
	time.Sleep(pause)
	for _, pod := range generatedPods(t) {
		if !l.stayed[pod.UID] {
			c.checkPlacement(t, r, &pod, l.nodes[metav1.GetControllerOf(&pod).UID])
		}
	}
}

// pause is how long to wait for the scheduler to retry a Pod.
const pause = 100 * time.Millisecond

// recreated returns nil once every owner has as many Pods as before.
func (l *evictedPods) recreated(t *testing.T) error {
	now := map[types.UID]int{}
	for _, pod := range generatedPods(t) {
		if pod.DeletionTimestamp == nil {
			now[metav1.GetControllerOf(&pod).UID]++
		}
	}
	for owner, want := range l.pods {
		if now[owner] != want {
			return fmt.Errorf("%d Pods of an owner, want %d", now[owner], want)
		}
	}
	return nil
}

// checkPlacement checks a recreated Pod against its accept set.
func (c *drainOutcomes) checkPlacement(t *testing.T, r *surge.Report, pod *corev1.Pod, nodes []string) {
	t.Helper()
	switch on := pod.Spec.NodeName; {
	case on != "":
		c.moved++
		if !slices.Contains(nodes, on) {
			t.Errorf("%s left %s for %s, and might go to %v by the audit", pod.Name, r.Candidate, on, nodes)
		}
	case len(nodes) == 0:
		c.nowhere++
	default:
		c.stuck++
	}
}
