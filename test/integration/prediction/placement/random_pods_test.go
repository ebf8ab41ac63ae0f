package placement_test

import (
	"maps"
	"math/rand/v2"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/lineage"
)

// generator generates random valid Pods. The same seed produces the same Pods.
type generator struct{ *rand.Rand }

func (d generator) oneIn(n int) bool { return d.IntN(n) == 0 }

func pick[T any](d generator, values ...T) T { return values[d.IntN(len(values))] }

// pod generates a Pod. Every third belongs to the release, and every tenth is large.
func (d generator) pod(i int) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Name: "pod-" + strconv.Itoa(i), Namespace: pick(d, namespaces()...),
		Labels: map[string]string{"app": pick(d, "a", "b", "c", "d"), "rev": pick(d, "1", "2")},
	}}
	p.Spec.TerminationGracePeriodSeconds = new(int64(0))
	d.containers(p)
	if i%10 == 0 {
		p.Spec.Containers[0].Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("60")} // fits on only one node
	}
	if d.oneIn(5) {
		p.Spec.NodeSelector = maps.Clone(pick(d, map[string]string{"rack": "1"}, map[string]string{corev1.LabelTopologyZone: "zone-0"},
			map[string]string{corev1.LabelTopologyZone: "zone-1"}, map[string]string{corev1.LabelTopologyZone: "zone-9"}))
	}
	if d.oneIn(3) {
		p.Spec.Tolerations = []corev1.Toleration{{Key: "dedicated", Operator: pick(d, corev1.TolerationOpExists, corev1.TolerationOpEqual)}}
		if p.Spec.Tolerations[0].Operator == corev1.TolerationOpEqual {
			p.Spec.Tolerations[0].Value = pick(d, "gpu", "other")
		}
	}
	if i%3 == 0 {
		assignToRelease(p)
	}
	d.neighbours(p)
	d.prefers(p)
	d.tags(p)
	return p
}

// assignToRelease makes the Pod belong to the release and satisfy its class.
func assignToRelease(p *corev1.Pod) {
	p.Namespace = governed
	maps.Copy(p.Labels, map[string]string{lineage.LabelFluxName: release, lineage.LabelFluxNamespace: governed})
	if p.Spec.NodeSelector == nil {
		p.Spec.NodeSelector = map[string]string{}
	}
	p.Spec.NodeSelector[room] = class
}

func (d generator) containers(p *corev1.Pod) {
	c := corev1.Container{Name: "main", Image: "example.com/app:1"}
	if !d.oneIn(4) {
		c.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(pick(d, "50m", "100m", "200m", "500m", "1", "3"))}
	}
	if d.oneIn(6) {
		port := pick[int32](d, 8080, 9090)
		c.Ports = []corev1.ContainerPort{{ContainerPort: port, HostPort: port}}
	}
	p.Spec.Containers = []corev1.Container{c}
	if d.oneIn(6) {
		side := corev1.Container{Name: "side", Image: c.Image, RestartPolicy: new(corev1.ContainerRestartPolicyAlways)}
		side.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("200m")}
		p.Spec.InitContainers = []corev1.Container{side}
	}
}

func (d generator) neighbours(p *corev1.Pod) {
	p.Spec.Affinity = &corev1.Affinity{}
	if d.oneIn(5) {
		p.Spec.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{d.term()}}
	}
	if d.oneIn(8) {
		p.Spec.Affinity.PodAffinity = &corev1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{d.term()}}
	}
	if !d.oneIn(5) {
		return
	}
	c := corev1.TopologySpreadConstraint{
		TopologyKey: pick(d, corev1.LabelTopologyZone, corev1.LabelHostname, "rack"), MaxSkew: int32(1 + d.IntN(2)),
		WhenUnsatisfiable: corev1.DoNotSchedule, LabelSelector: d.selector(),
	}
	if d.oneIn(3) {
		c.MinDomains = new(int32(1 + d.IntN(4)))
	}
	if d.oneIn(2) {
		c.NodeTaintsPolicy = new(corev1.NodeInclusionPolicyHonor)
	}
	if d.oneIn(3) {
		c.MatchLabelKeys = []string{"rev"}
	}
	p.Spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{c}
}

// prefers adds fields that affect only scoring.
func (d generator) prefers(p *corev1.Pod) {
	if a := p.Spec.Affinity; d.oneIn(4) && a.PodAntiAffinity == nil {
		a.PodAntiAffinity = &corev1.PodAntiAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{
			{Weight: int32(1 + d.IntN(100)), PodAffinityTerm: d.term()}}}
	}
	if d.oneIn(4) {
		p.Spec.Affinity.NodeAffinity = &corev1.NodeAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.PreferredSchedulingTerm{
			{Weight: int32(1 + d.IntN(100)), Preference: corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
				{Key: "rack", Operator: corev1.NodeSelectorOpIn, Values: []string{pick(d, "0", "1", "2")}}}}}}}
	}
	if len(p.Spec.TopologySpreadConstraints) == 0 && d.oneIn(4) {
		p.Spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{
			TopologyKey: pick(d, corev1.LabelTopologyZone, corev1.LabelHostname), MaxSkew: 1, WhenUnsatisfiable: corev1.ScheduleAnyway, LabelSelector: d.selector()}}
	}
}

func (d generator) selector() *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchLabels: map[string]string{"app": pick(d, "a", "b", "c", "d")}}
}

func (d generator) term() corev1.PodAffinityTerm {
	t := corev1.PodAffinityTerm{LabelSelector: d.selector(),
		TopologyKey: pick(d, corev1.LabelHostname, corev1.LabelHostname, corev1.LabelTopologyZone, "rack")}
	if d.oneIn(3) {
		t.NamespaceSelector = pick(d, &metav1.LabelSelector{}, &metav1.LabelSelector{MatchLabels: map[string]string{"team": "bank"}})
	}
	if d.oneIn(3) {
		t.MatchLabelKeys = []string{"rev"}
	}
	return t
}
