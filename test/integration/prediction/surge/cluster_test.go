package surge_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// cleanupContext returns a context that stays valid during test cleanup.
func cleanupContext(t *testing.T) context.Context { return context.WithoutCancel(t.Context()) }

func create(t *testing.T, object client.Object) {
	t.Helper()
	if err := api.Create(cleanupContext(t), object); err != nil {
		t.Fatal(err)
	}
}

// addNodes adds nodes and deletes them when the test ends.
func addNodes(t *testing.T, specs ...controlplane.NodeSpec) {
	t.Helper()
	if err := cp.AddNodes(cleanupContext(t), specs); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, spec := range specs {
			node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: spec.Name}}
			if err := api.Delete(cleanupContext(t), node); client.IgnoreNotFound(err) != nil {
				t.Error(err)
			}
		}
	})
}

// cordon cordons nodes and waits until the scheduler has seen it. The scheduler watches nodes and
// Pods separately, so it could otherwise see the next Pod first.
func cordon(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		change(t, name, func(n *corev1.Node) { n.Spec.Unschedulable = true })
	}
	want := fmt.Sprintf(" %d node(s) were unschedulable", len(cordoned(t)))
	harness.Holds(t, "the scheduler says that"+want, func() bool { return strings.Contains(unschedulableMessage(t), want) })
}

// unschedulableMessage returns the scheduler's message for a Pod that fits no node.
func unschedulableMessage(t *testing.T) string {
	t.Helper()
	probe := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: space, GenerateName: "probe-"}, Spec: service("probe", "none", "0", 1).Spec.Template.Spec}
	create(t, probe)
	defer deletePlaceholder(t, probe)
	harness.Holds(t, "the probe is refused", func() bool {
		return api.Get(t.Context(), client.ObjectKeyFromObject(probe), probe) == nil && unschedulable(probe)
	})
	return fmt.Sprint(probe.Status.Conditions)
}

func uncordon(t *testing.T, name string) {
	t.Helper()
	change(t, name, func(n *corev1.Node) { n.Spec.Unschedulable = false })
}

func change(t *testing.T, name string, how func(*corev1.Node)) {
	t.Helper()
	var node corev1.Node
	if err := api.Get(cleanupContext(t), client.ObjectKey{Name: name}, &node); err != nil {
		t.Fatal(err)
	}
	before := node.DeepCopy()
	how(&node)
	if err := api.Patch(cleanupContext(t), &node, client.MergeFrom(before)); err != nil {
		t.Fatal(err)
	}
}

// evict asks the API server to evict a Pod, as kubectl drain does.
func evict(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	eviction := &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name}}
	if err := api.SubResource("eviction").Create(cleanupContext(t), pod, eviction); err != nil {
		t.Fatalf("evict %s: %v", pod.Name, err)
	}
}

func pods(t *testing.T, match ...client.ListOption) []corev1.Pod {
	t.Helper()
	var list corev1.PodList
	if err := api.List(cleanupContext(t), &list, append(match, client.InNamespace(space))...); err != nil {
		t.Fatal(err)
	}
	return list.Items
}

// clusterListing is one consistent listing of the cluster. With two separate Pod lists, a Pod could
// be pending in one and bound in the other.
type clusterListing struct {
	nodes      corev1.NodeList
	namespaces corev1.NamespaceList
	pods       corev1.PodList
}

func listCluster(t *testing.T) *clusterListing {
	t.Helper()
	var s clusterListing
	for _, list := range []client.ObjectList{&s.nodes, &s.namespaces, &s.pods} {
		if err := api.List(cleanupContext(t), list); err != nil {
			t.Fatal(err)
		}
	}
	return &s
}

// readDrainRequest reads the cluster for the drain of a node, as affinityctl does.
func readDrainRequest(t *testing.T, candidate string, mode surge.Mode) *surge.Question {
	t.Helper()
	return listCluster(t).drain(candidate, mode)
}

func (s *clusterListing) drain(candidate string, mode surge.Mode) *surge.Question {
	q := &surge.Question{
		Snapshot: placement.NewSnapshot(), Survey: surge.NewSurvey(candidate), Mode: mode,
		Placeholder: surge.Placeholder{Namespace: space, Image: "example.com/pause:1", Same: []string{"pool"}},
	}
	for i := range s.nodes.Items {
		q.Snapshot.SetNode(&s.nodes.Items[i])
		q.Survey.AddNode(&s.nodes.Items[i])
	}
	for i := range s.namespaces.Items {
		q.Snapshot.SetNamespace(&s.namespaces.Items[i])
	}
	for i := range s.pods.Items {
		q.Snapshot.SetPod(&s.pods.Items[i])
		q.Survey.AddPod(&s.pods.Items[i])
	}
	return q
}

func audit(t *testing.T, q *surge.Question) *surge.Report {
	t.Helper()
	report, err := surge.Audit(q)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// unschedulable reports whether the scheduler has tried and failed to place the Pod.
func unschedulable(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse && c.Reason == corev1.PodReasonUnschedulable
	})
}

// service returns a Deployment whose Pods request cpu and are restricted to a pool.
func service(name, pool, cpu string, replicas int32) *appsv1.Deployment {
	labels := map[string]string{"app": name}
	container := corev1.Container{Name: "main", Image: "example.com/app:1"}
	container.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu)}
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: space, Name: name},
		Spec: appsv1.DeploymentSpec{
			Replicas: &replicas, Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{
				ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec: corev1.PodSpec{
					TerminationGracePeriodSeconds: new(int64(0)), NodeSelector: map[string]string{"pool": pool},
					Containers: []corev1.Container{container},
				},
			},
		},
	}
}

func antiAffinity(from, key string) *corev1.Affinity {
	return &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{
		{TopologyKey: key, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": from}}},
	}}}
}

// remove deletes a Deployment and returns when its Pods are gone.
func remove(t *testing.T, name string) {
	t.Helper()
	object := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: space, Name: name}}
	if err := api.Delete(cleanupContext(t), object, client.PropagationPolicy(metav1.DeletePropagationBackground)); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, func() error {
		if left := pods(t, client.MatchingLabels{"app": name}); len(left) > 0 {
			return fmt.Errorf("%d Pods of %s are left", len(left), name)
		}
		return nil
	})
}
