package placement_test

import (
	"fmt"
	"strconv"
	"testing"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// node returns a Ready node with a hostname label, 110 Pod slots, 4 CPUs and 16Gi.
func node(name string, change ...func(*v1.Node)) *v1.Node {
	n := &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{v1.LabelHostname: name}}}
	n.Status.Allocatable = v1.ResourceList{
		v1.ResourceCPU: resource.MustParse("4"), v1.ResourceMemory: resource.MustParse("16Gi"),
		v1.ResourcePods: resource.MustParse("110"),
	}
	n.Status.Conditions = []v1.NodeCondition{{Type: v1.NodeReady, Status: v1.ConditionTrue}}
	for _, c := range change {
		c(n)
	}
	return n
}

func label(key, value string) func(*v1.Node) {
	return func(n *v1.Node) { n.Labels[key] = value }
}

func zone(value string) func(*v1.Node) { return label(v1.LabelTopologyZone, value) }

func taint(key, value string, effect v1.TaintEffect) func(*v1.Node) {
	return func(n *v1.Node) {
		n.Spec.Taints = append(n.Spec.Taints, v1.Taint{Key: key, Value: value, Effect: effect})
	}
}

func allocatable(name v1.ResourceName, amount string) func(*v1.Node) {
	return func(n *v1.Node) { n.Status.Allocatable[name] = resource.MustParse(amount) }
}

// pod returns shop/NAME, labelled app=NAME, with one container and no requests.
func pod(name string, change ...func(*v1.Pod)) *v1.Pod {
	p := objects.Pod("shop", name)
	p.UID = types.UID("uid-" + name)
	p.Labels = map[string]string{"app": name}
	for _, c := range change {
		c(p)
	}
	return p
}

func on(name string) func(*v1.Pod) { return func(p *v1.Pod) { p.Spec.NodeName = name } }

func in(namespace string) func(*v1.Pod) { return func(p *v1.Pod) { p.Namespace = namespace } }

func app(value string) func(*v1.Pod) { return func(p *v1.Pod) { p.Labels["app"] = value } }

func asks(name v1.ResourceName, amount string) func(*v1.Pod) {
	return func(p *v1.Pod) {
		if p.Spec.Containers[0].Resources.Requests == nil {
			p.Spec.Containers[0].Resources.Requests = v1.ResourceList{}
		}
		p.Spec.Containers[0].Resources.Requests[name] = resource.MustParse(amount)
	}
}

func selects(key, value string) func(*v1.Pod) {
	return func(p *v1.Pod) {
		if p.Spec.NodeSelector == nil {
			p.Spec.NodeSelector = map[string]string{}
		}
		p.Spec.NodeSelector[key] = value
	}
}

func toleration(t v1.Toleration) func(*v1.Pod) {
	return func(p *v1.Pod) { p.Spec.Tolerations = append(p.Spec.Tolerations, t) }
}

func hostPort(port int32) func(*v1.Pod) {
	return func(p *v1.Pod) {
		p.Spec.Containers[0].Ports = append(p.Spec.Containers[0].Ports, v1.ContainerPort{HostPort: port, ContainerPort: port})
	}
}

func matching(app string) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}
}

// near requires a Pod of the app in the same domain, and apart forbids one.
func near(app, key string) func(*v1.Pod) {
	return func(p *v1.Pod) {
		a := affinity(p)
		if a.PodAffinity == nil {
			a.PodAffinity = &v1.PodAffinity{}
		}
		a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution = append(
			a.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution,
			v1.PodAffinityTerm{LabelSelector: matching(app), TopologyKey: key})
	}
}

func apart(app, key string) func(*v1.Pod) {
	return func(p *v1.Pod) {
		a := affinity(p)
		if a.PodAntiAffinity == nil {
			a.PodAntiAffinity = &v1.PodAntiAffinity{}
		}
		a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution = append(
			a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution,
			v1.PodAffinityTerm{LabelSelector: matching(app), TopologyKey: key})
	}
}

func affinity(p *v1.Pod) *v1.Affinity {
	if p.Spec.Affinity == nil {
		p.Spec.Affinity = &v1.Affinity{}
	}
	return p.Spec.Affinity
}

func spreads(app, key string, skew int32, change ...func(*v1.TopologySpreadConstraint)) func(*v1.Pod) {
	return func(p *v1.Pod) {
		c := v1.TopologySpreadConstraint{
			TopologyKey: key, MaxSkew: skew, WhenUnsatisfiable: v1.DoNotSchedule, LabelSelector: matching(app),
		}
		for _, f := range change {
			f(&c)
		}
		p.Spec.TopologySpreadConstraints = append(p.Spec.TopologySpreadConstraints, c)
	}
}

// cluster returns a snapshot of the given objects.
func cluster(objects ...any) *placement.Snapshot {
	s := placement.NewSnapshot()
	for _, object := range objects {
		switch o := object.(type) {
		case *v1.Node:
			s.SetNode(o)
		case *v1.Pod:
			s.SetPod(o)
		case *v1.Namespace:
			s.SetNamespace(o)
		case string:
			if err := s.SetMachine([]byte(o)); err != nil {
				panic(err)
			}
		case metav1.Object:
			s.Set(o)
		default:
			panic(fmt.Sprintf("no place for a %T", o))
		}
	}
	return s
}

func request(t testing.TB, p *v1.Pod) *placement.Request {
	t.Helper()
	r, err := placement.FromPod(p)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func machineRequest(t testing.TB, text string) *placement.Request {
	t.Helper()
	requests, ok, err := placement.FromObject([]byte(text), placement.Copies{})
	if err != nil || !ok {
		t.Fatalf("a Machine, %v: %v", ok, err)
	}
	return requests[0]
}

func ask(t testing.TB, s *placement.Snapshot, p *v1.Pod) *placement.Preview {
	t.Helper()
	return s.Preview(request(t, p), placement.Options{})
}

// previewLeastLoaded previews with the LeastLoaded profile, which ranks by binary affinity first.
func previewLeastLoaded(t testing.TB, s *placement.Snapshot, p *v1.Pod) *placement.Preview {
	t.Helper()
	return s.Preview(request(t, p), placement.Options{Profile: placement.LeastLoaded})
}

// names returns the candidates, best first.
func names(p *placement.Preview) []string {
	var all []string
	for _, c := range p.Candidates {
		all = append(all, c.Node)
	}
	return all
}

// largeCluster returns a cluster of n nodes in three zones, with ten Pods per node from 500 applications.
// Every tenth application has host anti-affinity. Nodes are added in name order, as an API server
// lists them.
func largeCluster(n int) *placement.Snapshot {
	s := placement.NewSnapshot()
	for i := range n {
		s.SetNode(node(nodeName(i), zone("zone-"+strconv.Itoa(i%3)), func(n *v1.Node) {
			n.Labels[v1.LabelArchStable], n.Labels[v1.LabelOSStable] = "amd64", "linux"
			n.Labels["pool"] = "pool-" + strconv.Itoa(i%7)
		}))
	}
	for i := range 10 * n {
		s.SetPod(largeClusterPod(i, n))
	}
	return s
}

func nodeName(i int) string { return fmt.Sprintf("node-%05d", i) }

func largeClusterPod(i, nodes int) *v1.Pod {
	name := "app-" + strconv.Itoa(i%500)
	p := pod(name+"-7d9f8c6b5-"+strconv.Itoa(i), in("team-"+strconv.Itoa(i%50)), app(name),
		on(nodeName((i*7+i/nodes)%nodes)), asks(v1.ResourceCPU, strconv.Itoa(100+i%5)+"m"),
		asks(v1.ResourceMemory, "256Mi"))
	p.UID = types.UID(fmt.Sprintf("8f2c8d1e-0000-4000-8000-%012d", i))
	p.Labels["app.kubernetes.io/part-of"] = "shop"
	p.Labels["pod-template-hash"] = "7d9f8c6b5"
	if i%10 == 3 {
		apart(name, v1.LabelHostname)(p)
	}
	return p
}
