package conformance_test

import (
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// barePod returns a Pod with one container and no constraints.
func barePod(name string, change func(*v1.Pod)) *v1.Pod {
	p := &v1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID("u-" + name), Namespace: "n1", Labels: map[string]string{"app": "a"}}}
	p.Spec.Containers = []v1.Container{{Name: "c"}}
	change(p)
	return p
}

// twoNodeScene returns a scene with node a in zone x and node b in zone y. The Pod old runs on a.
func twoNodeScene(pod, old *v1.Pod) *scene {
	c := &scene{pod: pod, pods: []*v1.Pod{old}}
	for name, zone := range map[string]string{"a": "x", "b": "y"} {
		c.nodes = append(c.nodes, &v1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{v1.LabelHostname: name, v1.LabelTopologyZone: zone}},
			Status:     v1.NodeStatus{Allocatable: v1.ResourceList{v1.ResourceCPU: resource.MustParse("1"), v1.ResourcePods: resource.MustParse("9")}}})
	}
	old.Spec.NodeName = "a"
	return c
}

func withAntiAffinity(s *metav1.LabelSelector) func(*v1.Pod) {
	return func(p *v1.Pod) {
		p.Spec.Affinity = &v1.Affinity{PodAntiAffinity: &v1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []v1.PodAffinityTerm{
			{LabelSelector: s, TopologyKey: v1.LabelTopologyZone}}}}
	}
}

func withSpread(change func(*v1.TopologySpreadConstraint)) func(*v1.Pod) {
	return func(p *v1.Pod) {
		c := v1.TopologySpreadConstraint{TopologyKey: v1.LabelTopologyZone, MaxSkew: 1, WhenUnsatisfiable: v1.DoNotSchedule,
			LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "a"}}}
		change(&c)
		p.Spec.TopologySpreadConstraints = []v1.TopologySpreadConstraint{c}
	}
}

// These cases behave differently from what the Kubernetes documentation suggests.
func TestEdgeCases_MatchKubeScheduler(t *testing.T) {
	plain := func(*v1.Pod) {}
	every := &metav1.LabelSelector{}
	tests := []struct {
		name     string
		old, pod func(*v1.Pod)
		want     []string
	}{
		{"no selector selects no Pod", plain, withAntiAffinity(nil), []string{"a", "b"}},
		{"an empty selector selects every Pod", plain, withAntiAffinity(every), []string{"b"}},
		{"a Pod that is there refuses by its own term", withAntiAffinity(every), plain, []string{"b"}},
		{"a spread constraint counts what is there", plain, withSpread(func(*v1.TopologySpreadConstraint) {}), []string{"b"}},
		{"fewer domains than minDomains count as an empty one", plain,
			withSpread(func(c *v1.TopologySpreadConstraint) { c.MinDomains = new(int32(3)) }), []string{"b"}},
		{"a terminating Pod does not count for spread", func(p *v1.Pod) { p.DeletionTimestamp = &metav1.Time{} },
			withSpread(func(*v1.TopologySpreadConstraint) {}), []string{"a", "b"}},
		{"the host port of a sidecar is taken", hasSidecar, hasPort, []string{"b"}},
		{"a request of zero fits an over-committed node", withCPU("2"), withCPU("0"), []string{"a", "b"}},
		{"processors in use whose thousandths do not fit 64 bits count as none", withCPU("1e18"), withCPU("1"), []string{"a", "b"}},
		{"nothing free is not enough for anything", withCPU("1"), withCPU("1m"), []string{"b"}},
		{"the whole Pod's request replaces its containers'", withCPU("500m"), func(p *v1.Pod) {
			withCPU("100m")(p)
			p.Spec.Resources = &v1.ResourceRequirements{Requests: v1.ResourceList{v1.ResourceCPU: resource.MustParse("800m")}}
		}, []string{"b"}},
		{"a Pod that was relabelled keeps the label keys of its creation", func(p *v1.Pod) {
			withAntiAffinity(&metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
				{Key: "rev", Operator: metav1.LabelSelectorOpIn, Values: []string{"1"}}}})(p)
			p.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0].MatchLabelKeys = []string{"rev"}
			p.Labels["rev"] = "2"
		}, func(p *v1.Pod) { p.Labels["rev"] = "1" }, []string{"b"}},
		{"a node term without requirements matches no node", plain, func(p *v1.Pod) {
			p.Spec.Affinity = &v1.Affinity{NodeAffinity: &v1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &v1.NodeSelector{
				NodeSelectorTerms: []v1.NodeSelectorTerm{{}}}}}
		}, nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			c := twoNodeScene(barePod("new", tt.pod), barePod("old", tt.old))
			if got := schedulerFeasibleNodes(t, c); !slices.Equal(got, tt.want) {
				t.Errorf("kube-scheduler finds %v, want %v", got, tt.want)
			}
			if got := placementFeasibleNodes(c); !slices.Equal(got, tt.want) {
				t.Errorf("placement finds %v, want %v", got, tt.want)
			}
		})
	}
}

func withCPU(cpu string) func(*v1.Pod) {
	return func(p *v1.Pod) {
		p.Spec.Containers[0].Resources.Requests = v1.ResourceList{v1.ResourceCPU: resource.MustParse(cpu)}
	}
}

func hasPort(p *v1.Pod) { p.Spec.Containers[0].Ports = []v1.ContainerPort{{HostPort: 80}} }

func hasSidecar(p *v1.Pod) {
	p.Spec.InitContainers = []v1.Container{{Name: "i", RestartPolicy: new(v1.ContainerRestartPolicyAlways),
		Ports: []v1.ContainerPort{{HostPort: 80}}}}
}

// A shrunk case must still fail, and must contain nothing that the failure does not need.
func TestShrink_MinimizesFailingCase(t *testing.T) {
	needs := func(c *scene) bool {
		return slices.ContainsFunc(c.pods, func(p *v1.Pod) bool { return p.Name == "p3" })
	}
	for number := range int64(1_000) {
		c := generateScene(mixed, number)
		if !needs(c) {
			continue
		}
		small := shrink(c, needs)
		if len(small.pods) != 1 || len(small.nodes) != 1 || len(small.namespaces) != 0 || small.pod.Spec.Affinity != nil {
			t.Fatalf("case %d keeps %d Pods, %d nodes, %d namespaces", number, len(small.pods), len(small.nodes), len(small.namespaces))
		}
		return
	}
	t.Fatal("no case has the Pod that is looked for")
}
