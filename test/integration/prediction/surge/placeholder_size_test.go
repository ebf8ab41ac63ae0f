package surge_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// inPool returns a node of the pool with four CPUs.
func inPool(name, pool string) controlplane.NodeSpec {
	return controlplane.NodeSpec{Name: name, Labels: map[string]string{"pool": pool},
		Capacity: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4"), corev1.ResourceMemory: resource.MustParse("8Gi")}}
}

// awaitBound waits until all Pods of an app are on a node.
func awaitBound(t *testing.T, app, node string, replicas int) {
	t.Helper()
	harness.Eventually(t, func() error {
		found := pods(t, client.MatchingLabels{"app": app})
		for _, pod := range found {
			if pod.Spec.NodeName != node {
				return fmt.Errorf("pod %s is on %q, want %s: %v", pod.Name, pod.Spec.NodeName, node, pod.Status.Conditions)
			}
		}
		if len(found) != replicas {
			return fmt.Errorf("%d Pods of %s, want %d", len(found), app, replicas)
		}
		return nil
	})
}

// awaitPending waits until the scheduler has given up on all Pods of an app.
func awaitPending(t *testing.T, app string, replicas int) {
	t.Helper()
	harness.Eventually(t, func() error {
		found := pods(t, client.MatchingLabels{"app": app})
		for i := range found {
			if found[i].Spec.NodeName != "" || !unschedulable(&found[i]) {
				return fmt.Errorf("pod %s is on %q: %v", found[i].Name, found[i].Spec.NodeName, found[i].Status.Conditions)
			}
		}
		if len(found) != replicas {
			return fmt.Errorf("%d Pods of %s, want %d", len(found), app, replicas)
		}
		return nil
	})
}

// reserve creates the placeholder that a report describes.
func reserve(t *testing.T, r *surge.Report) *corev1.Pod {
	t.Helper()
	pod := r.Placeholder.DeepCopy()
	pod.Labels["app"] = surge.AppName
	create(t, pod)
	return pod
}

func deletePlaceholder(t *testing.T, placeholder *corev1.Pod) {
	t.Helper()
	if err := api.Delete(t.Context(), placeholder); err != nil {
		t.Fatal(err)
	}
}

// evictApp evicts every Pod of an app from a node.
func evictApp(t *testing.T, app string) {
	t.Helper()
	for _, pod := range pods(t, client.MatchingLabels{"app": app}) {
		evict(t, &pod)
	}
}

// The node to drain, a node that is in use, and a node that is added later.
const old, busy, fresh = "old", "busy", "fresh"

// Two CPU-heavy services must not share a node. A drain-sized placeholder fits next to the other
// service, so it reserves nothing useful. A node-sized placeholder does not fit there, and a new
// node then takes all the Pods.
func TestPlaceholderSize_AntiAffineServices(t *testing.T) {
	addNodes(t, inPool(busy, "record"))
	create(t, service("web", "record", "1500m", 1))
	awaitBound(t, "web", busy, 1)
	addNodes(t, inPool(old, "record"))
	db := service("db", "record", "1", 2)
	db.Spec.Template.Spec.Affinity = antiAffinity("web", corev1.LabelHostname)
	create(t, db)
	t.Cleanup(func() { remove(t, "db"); remove(t, "web") })
	awaitBound(t, "db", old, 2)

	drainWithDefaultPlaceholder(t)
	uncordon(t, old)
	awaitBound(t, "db", old, 2)
	drainWithWholeNodePlaceholder(t)
}

// drainWithDefaultPlaceholder drains with the default placeholder size.
func drainWithDefaultPlaceholder(t *testing.T) {
	t.Helper()
	r := audit(t, readDrainRequest(t, old, surge.DrainSized))
	if diff := cmp.Diff([]string{busy}, r.DrainSized.Absorb); diff != "" {
		t.Fatalf("drain-sized fits on (-want +got):\n%s", diff)
	}
	if len(r.DrainSized.Unplaced) != 2 || !r.Elsewhere[0].Nowhere() || !r.Elsewhere[1].Nowhere() {
		t.Fatalf("the audit does not see what will happen: unplaced %v, elsewhere %+v", r.DrainSized.Unplaced, r.Elsewhere)
	}
	for _, refused := range r.Hosts[0].Refused {
		if refused.Class != surge.NodeLevel || refused.Reason.Stage != "pod_anti_affinity" {
			t.Errorf("%s is refused by %s, %s", refused.Pod, refused.Reason.Stage, refused.Class)
		}
	}
	cordon(t, old)
	placeholder := reserve(t, r)
	awaitBound(t, surge.AppName, busy, 1)
	deletePlaceholder(t, placeholder)
	evictApp(t, "db")
	awaitPending(t, "db", 2)
}

// drainWithWholeNodePlaceholder drains with a node-sized placeholder.
func drainWithWholeNodePlaceholder(t *testing.T) {
	t.Helper()
	r := audit(t, readDrainRequest(t, old, surge.WholeNode))
	if len(r.WholeNode.Absorb) > 0 || len(r.WholeNode.Unplaced) > 0 || r.WholeNode.Excluded[0].Node != busy {
		t.Fatalf("whole-node fits on %v, excluded %v", r.WholeNode.Absorb, r.WholeNode.Excluded)
	}
	cordon(t, old)
	placeholder := reserve(t, r)
	awaitPending(t, surge.AppName, 1)
	addNodes(t, inPool(fresh, "record"))
	awaitBound(t, surge.AppName, fresh, 1)
	deletePlaceholder(t, placeholder)
	evictApp(t, "db")
	awaitBound(t, "db", fresh, 2)
}
