package feed

import (
	"github.com/cozystack/affinityclass/affinityclass/state"

	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func cpu(amount string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(amount)}
}

// complexPod returns a Pod that affects the scheduling of other Pods in many ways.
func complexPod() *corev1.Pod {
	p := pod("heavy", "n1", "web", "db")
	always := corev1.ContainerRestartPolicyAlways
	p.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: "someone"}}
	p.Annotations = map[string]string{"note": "long"}
	yes := true
	p.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: "v1", Kind: "ConfigMap", Name: "other", UID: "uid-other"},
		{APIVersion: "apps/v1", Kind: "DaemonSet", Name: "agent", UID: "uid-agent", Controller: &yes, BlockOwnerDeletion: &yes},
	}
	p.Spec.Overhead = cpu("100m")
	p.Spec.Volumes = []corev1.Volume{{Name: "data"}}
	p.Spec.InitContainers = []corev1.Container{
		{Name: "first", Resources: corev1.ResourceRequirements{Requests: cpu("2")}},
		{Name: "sidecar", RestartPolicy: &always, Resources: corev1.ResourceRequirements{Requests: cpu("200m")}},
	}
	main := &p.Spec.Containers[0]
	main.Resources.Requests = cpu("500m")
	main.Ports = []corev1.ContainerPort{{ContainerPort: 80, HostPort: 80}}
	p.Spec.Affinity = &corev1.Affinity{
		NodeAffinity: &corev1.NodeAffinity{},
		PodAffinity: &corev1.PodAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{{
			Weight: 7, PodAffinityTerm: corev1.PodAffinityTerm{
				TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "liked"}}},
		}}},
		PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{
			TopologyKey: corev1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}},
		}}},
	}
	p.Status.ContainerStatuses = []corev1.ContainerStatus{{
		Name: "main", AllocatedResources: cpu("3"), Resources: &corev1.ResourceRequirements{Requests: cpu("3")},
	}}
	return p
}

// newPodRequest returns the placement request of the Pod shop/new, after applying change.
func newPodRequest(t *testing.T, change func(*corev1.Pod)) *placement.Request {
	t.Helper()
	p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "new"}}
	p.Spec.Containers = []corev1.Container{{Name: "main"}}
	change(p)
	request, err := placement.FromPod(p)
	if err != nil {
		t.Fatal(err)
	}
	return request
}

// daemonSetRequest returns the placement request of the named DaemonSet's next Pod.
func daemonSetRequest(t *testing.T, set string) *placement.Request {
	t.Helper()
	w, _, err := placement.ReadWorkload(fmt.Appendf(nil, `{"apiVersion":"apps/v1","kind":"DaemonSet","metadata":{"namespace":"shop","name":%q},`+
		`"spec":{"template":{"spec":{"containers":[{"name":"main","ports":[{"containerPort":80,"hostPort":80}]}]}}}}`, set))
	if err != nil {
		t.Fatal(err)
	}
	request, err := w.AnyNode(nil)
	if err != nil {
		t.Fatal(err)
	}
	return request
}

// A preview gives the same result next to a complete Pod and a stripped one. This covers resources,
// resizes, ports, affinity terms and the controller.
func TestCut_DoesNotChangePreviews(t *testing.T) {
	newcomers := map[string]*placement.Request{
		"asks nothing":                    newPodRequest(t, func(*corev1.Pod) {}),
		"has no room":                     newPodRequest(t, func(p *corev1.Pod) { p.Spec.Containers[0].Resources.Requests = cpu("1500m") }),
		"has just room":                   newPodRequest(t, func(p *corev1.Pod) { p.Spec.Containers[0].Resources.Requests = cpu("600m") }),
		"needs the room of the neighbour": newPodRequest(t, func(p *corev1.Pod) { p.Spec.Containers[0].Resources.Requests = cpu("700m") }),
		"wants the port": newPodRequest(t, func(p *corev1.Pod) {
			p.Spec.Containers[0].Ports = complexPod().Spec.Containers[0].Ports
		}),
		"is not wanted there":         newPodRequest(t, func(p *corev1.Pod) { p.Labels = map[string]string{"app": "web"} }),
		"is liked there":              newPodRequest(t, func(p *corev1.Pod) { p.Labels = map[string]string{"app": "liked"} }),
		"finds its image there":       newPodRequest(t, func(p *corev1.Pod) { p.Spec.Containers[0].Image = "example.com/app:1" }),
		"takes its place":             daemonSetRequest(t, "agent"),
		"takes the place of no other": daemonSetRequest(t, "another"),
	}
	whole, cut := placement.NewSnapshot(), placement.NewSnapshot()
	stocked := func() *corev1.Node {
		n := node("n1")
		n.Status.Images = []corev1.ContainerImage{{Names: []string{"example.com/app:1"}, SizeBytes: 1 << 30}}
		return n
	}
	whole.SetNode(stocked())
	whole.SetNode(node("n2"))
	whole.SetPod(complexPod())
	neighbour := pod("neighbour", "n1", "other", "none") // it takes room that a new node would have
	neighbour.Spec.Containers[0].Resources.Requests = cpu("100m")
	whole.SetPod(neighbour)
	cut.SetPod(neighbour)
	cut.SetNode(node("n2"))
	bare, trimmed := stocked(), complexPod()
	previews := state.Options{Extent: state.Previews}
	state.Lookup(state.Node).Strip(previews, bare)
	state.Lookup(state.Pod).Strip(previews, trimmed)
	cut.SetNode(bare)
	cut.SetPod(trimmed)
	verdicts := map[placement.Verdict]bool{}
	for name, request := range newcomers {
		there := placement.Options{Nodes: []string{"n1"}}
		want, got := whole.Preview(request, there), cut.Preview(request, there)
		verdicts[want.Verdict] = true
		if diff := cmp.Diff(want.Reasons(), got.Reasons()); diff != "" || want.Verdict != got.Verdict {
			t.Errorf("%s: %s, cut %s; reasons (-whole +cut):\n%s", name, want.Verdict, got.Verdict, diff)
		}
		want, got = whole.Preview(request, placement.Options{}), cut.Preview(request, placement.Options{})
		if diff := cmp.Diff(want.Candidates, got.Candidates); diff != "" {
			t.Errorf("%s: candidates (-whole +cut):\n%s", name, diff)
		}
	}
	if len(verdicts) != 3 {
		t.Errorf("only %v come up: the cases do not cover enough verdicts", verdicts)
	}
}

func TestCut_RemovesUnusedPodFields(t *testing.T) {
	for _, name := range []state.Extent{state.Previews, state.TagsOnly} {
		cut := func(pod *corev1.Pod) { state.Lookup(state.Pod).Strip(state.Options{Extent: name}, pod) }
		once := complexPod()
		cut(once)
		twice := once.DeepCopy()
		cut(twice)
		if diff := cmp.Diff(once, twice); diff != "" {
			t.Errorf("%s: a second cut changes (-once +twice):\n%s", name, diff)
		}
		if owners := once.OwnerReferences; len(owners) > 1 || len(owners) == 1 && owners[0].UID != "" {
			t.Errorf("%s: owners %v", name, owners)
		}
		if len(once.ManagedFields)+len(once.Annotations)+len(once.Spec.Volumes) > 0 ||
			len(once.Spec.Containers) > 0 && len(once.Spec.Containers[0].Env) > 0 {
			t.Errorf("%s: %v", name, once)
		}
	}
	tags := complexPod()
	state.Lookup(state.Pod).Strip(state.Options{Extent: state.TagsOnly}, tags)
	if tags.Labels["app"] != "" || len(tags.Labels) != 2 || len(tags.Spec.Containers) > 0 {
		t.Errorf("cut to tags: labels %v, containers %v", tags.Labels, tags.Spec.Containers)
	}
}
