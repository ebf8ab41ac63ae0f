package maintenance_test

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

// testCluster is a test cluster of nodes with four CPUs each.
type testCluster struct {
	nodes   []*v1.Node
	pods    []*v1.Pod
	budgets []*policyv1.PodDisruptionBudget
}

func (s *testCluster) node(name string, change ...func(*v1.Node)) {
	n := &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{v1.LabelHostname: name}}}
	n.Status.Allocatable = v1.ResourceList{v1.ResourceCPU: resource.MustParse("4"), v1.ResourceMemory: resource.MustParse("16Gi"), v1.ResourcePods: resource.MustParse("110")}
	for _, c := range change {
		c(n)
	}
	s.nodes = append(s.nodes, n)
}

// pod adds shop/NAME to a node. It belongs to a ReplicaSet and is labelled app=APP.
func (s *testCluster) pod(name, app, node, cpu string, change ...func(*v1.Pod)) {
	p := &v1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "shop", Name: name, UID: types.UID(name), Labels: map[string]string{"app": app},
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: app, Controller: new(true)}},
	}}
	p.Spec.NodeName, p.Status.Phase = node, v1.PodRunning
	p.Status.Conditions = []v1.PodCondition{{Type: v1.PodReady, Status: v1.ConditionTrue}}
	p.Spec.Containers = []v1.Container{{Name: "main", Resources: v1.ResourceRequirements{Requests: v1.ResourceList{v1.ResourceCPU: resource.MustParse(cpu)}}}}
	for _, c := range change {
		c(p)
	}
	s.pods = append(s.pods, p)
}

// budget adds a PodDisruptionBudget that allows the given number of evictions.
func (s *testCluster) budget(app string, allowed int32) {
	b := &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: app}}
	b.Spec.Selector, b.Status.DisruptionsAllowed = &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}, allowed
	s.budgets = append(s.budgets, b)
}

// ask returns a Question for draining the named nodes one at a time.
func (s *testCluster) ask(names ...string) *maintenance.Question {
	q := &maintenance.Question{
		Snapshot: placement.NewSnapshot(), Hosts: s.nodes, Parallel: 1, Budgets: map[types.NamespacedName]*policyv1.PodDisruptionBudget{},
		Placeholder: surge.Placeholder{Namespace: "default", Image: "pause"}, Mode: func(*v1.Node) surge.Mode { return surge.DrainSized },
	}
	for _, b := range s.budgets {
		q.Budgets[types.NamespacedName{Namespace: b.Namespace, Name: b.Name}] = b
	}
	q.Snapshot.SetNamespace(&v1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop"}})
	on := map[string]*surge.Candidate{}
	for _, n := range s.nodes {
		q.Snapshot.SetNode(n)
		on[n.Name] = &surge.Candidate{Node: n}
	}
	for _, p := range s.pods {
		if p.Spec.NodeName == "" {
			request, err := placement.FromPod(p)
			if err != nil {
				panic(err)
			}
			q.Waiting = append(q.Waiting, request)
			continue
		}
		q.Snapshot.SetPod(p)
		on[p.Spec.NodeName].Pods = append(on[p.Spec.NodeName].Pods, p)
	}
	for _, name := range names {
		q.Nodes = append(q.Nodes, on[name])
	}
	return q
}

// machine adds a Machine to a node.
func machine(t *testing.T, q *maintenance.Question, name, node, cpus string) {
	t.Helper()
	text := []byte(`{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"Machine","metadata":{"namespace":"vms","name":"` + name + `"},` +
		`"spec":{"nodeName":"` + node + `","resources":{"cpu":"` + cpus + `"}}}`)
	requests, _, err := placement.FromObject(text, placement.Copies{})
	if err == nil {
		err = q.Snapshot.SetMachine(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	q.Machines = append(q.Machines, requests[0])
}

func plan(t *testing.T, q *maintenance.Question) *maintenance.Plan {
	t.Helper()
	p, err := maintenance.Make(q)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
