package conformance_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	configv1 "k8s.io/kube-scheduler/config/v1"
	"sigs.k8s.io/yaml"
)

// score adds the fields that affect only scoring to a scene.
func (d *generator) score(c *scene) {
	for _, n := range c.nodes {
		for i := range 3 {
			if d.oneIn(2) {
				n.Status.Images = append(n.Status.Images, v1.ContainerImage{
					Names: []string{fmt.Sprintf("example.com/i%d:latest", i), fmt.Sprintf("example.com/i%d@sha256:%d", i, i)}, SizeBytes: int64(i+1) * 400 << 20})
			}
		}
	}
	for _, p := range append(c.pods, c.pod) {
		d.prefers(p)
	}
	if !d.oneIn(4) { // leave several feasible nodes more often
		d.relax(c.pod)
	}
	d.owners(c)
	c.configuration = d.configuration()
}

// relax removes most of a Pod's hard constraints.
func (d *generator) relax(p *v1.Pod) {
	p.Spec.NodeSelector, p.Spec.Resources = nil, nil
	if a := p.Spec.Affinity.NodeAffinity; a != nil {
		a.RequiredDuringSchedulingIgnoredDuringExecution = nil
	}
	if a := p.Spec.Affinity.PodAffinity; a != nil {
		a.RequiredDuringSchedulingIgnoredDuringExecution = nil
	}
	if a := p.Spec.Affinity.PodAntiAffinity; a != nil {
		a.RequiredDuringSchedulingIgnoredDuringExecution = nil
	}
	for i := range p.Spec.TopologySpreadConstraints {
		p.Spec.TopologySpreadConstraints[i].WhenUnsatisfiable, p.Spec.TopologySpreadConstraints[i].MinDomains = v1.ScheduleAnyway, nil
	}
	for i := range p.Spec.Containers {
		p.Spec.Containers[i].Ports = nil
	}
	if d.oneIn(2) {
		p.Spec.Tolerations = append(p.Spec.Tolerations, v1.Toleration{Operator: v1.TolerationOpExists, Effect: v1.TaintEffectNoSchedule},
			v1.Toleration{Operator: v1.TolerationOpExists, Effect: v1.TaintEffectNoExecute})
	}
}

// prefers generates a Pod's preferences and images.
func (d *generator) prefers(p *v1.Pod) {
	image := func() string { return "example.com/i" + strconv.Itoa(d.IntN(4)) + pick(d, "", ":latest", "@sha256:1") }
	for i := range p.Spec.Containers {
		p.Spec.Containers[i].Image = image()
	}
	for i := range p.Spec.InitContainers {
		p.Spec.InitContainers[i].Image = image()
	}
	if d.oneIn(6) {
		p.Spec.Volumes = append(p.Spec.Volumes, v1.Volume{Name: "i", VolumeSource: v1.VolumeSource{Image: &v1.ImageVolumeSource{Reference: image()}}})
	}
	if p.Spec.Affinity == nil {
		p.Spec.Affinity = &v1.Affinity{}
	}
	a := p.Spec.Affinity
	if d.oneIn(3) {
		if a.PodAffinity == nil {
			a.PodAffinity = &v1.PodAffinity{}
		}
		a.PodAffinity.PreferredDuringSchedulingIgnoredDuringExecution = d.weighted(p)
	}
	if d.oneIn(3) {
		if a.PodAntiAffinity == nil {
			a.PodAntiAffinity = &v1.PodAntiAffinity{}
		}
		a.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution = d.weighted(p)
	}
	if d.oneIn(3) {
		if a.NodeAffinity == nil {
			a.NodeAffinity = &v1.NodeAffinity{}
		}
		a.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution = d.preferredNodes()
	}
	if d.oneIn(6) {
		p.Spec.Tolerations = append(p.Spec.Tolerations, v1.Toleration{Key: pick(d, "t", "u"), Operator: v1.TolerationOpExists, Effect: v1.TaintEffectPreferNoSchedule})
	}
}

func (d *generator) weighted(p *v1.Pod) []v1.WeightedPodAffinityTerm {
	var terms []v1.WeightedPodAffinityTerm
	for _, t := range d.terms(p) {
		terms = append(terms, v1.WeightedPodAffinityTerm{Weight: int32(1 + d.IntN(100)), PodAffinityTerm: t})
	}
	return terms
}

func (d *generator) preferredNodes() []v1.PreferredSchedulingTerm {
	var terms []v1.PreferredSchedulingTerm
	for range 1 + d.IntN(2) {
		terms = append(terms, v1.PreferredSchedulingTerm{Weight: int32(1 + d.IntN(100)), Preference: v1.NodeSelectorTerm{
			MatchExpressions: []v1.NodeSelectorRequirement{{Key: pick(d, "rack", "num", v1.LabelTopologyZone), Operator: v1.NodeSelectorOpIn,
				Values: []string{pick(d, "0", "1", "x")}}}}})
	}
	return terms
}

// owners generates the Pod's controller, with a selector that matches the Pod as the API server
// requires. It generates no Services, because package placement does not consider them.
func (d *generator) owners(c *scene) {
	some := maps.Clone(c.pod.Labels)
	selector := &metav1.LabelSelector{MatchLabels: some}
	meta := metav1.ObjectMeta{Name: "o", Namespace: c.pod.Namespace} // in the namespace of its Pods
	owner := metav1.OwnerReference{Name: "o", Controller: new(true)}
	switch d.IntN(5) {
	case 0:
		c.sets = append(c.sets, &appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{Selector: selector}})
		owner.APIVersion, owner.Kind = "apps/v1", "StatefulSet"
	case 1:
		c.replicas = append(c.replicas, &appsv1.ReplicaSet{ObjectMeta: meta, Spec: appsv1.ReplicaSetSpec{Selector: selector}})
		owner.APIVersion, owner.Kind = "apps/v1", "ReplicaSet"
	case 2:
		c.replicators = append(c.replicators, &v1.ReplicationController{ObjectMeta: meta, Spec: v1.ReplicationControllerSpec{Selector: some}})
		owner.APIVersion, owner.Kind = "v1", "ReplicationController"
	case 3:
		owner.APIVersion, owner.Kind = "batch/v1", "Job"
	default:
		return
	}
	c.pod.OwnerReferences = []metav1.OwnerReference{owner}
}

// configuration generates a scheduler configuration. One case in three uses the default.
func (d *generator) configuration() []byte {
	c := &configv1.KubeSchedulerConfiguration{}
	c.APIVersion, c.Kind = configv1.SchemeGroupVersion.String(), "KubeSchedulerConfiguration"
	if !d.oneIn(3) {
		c.Profiles = []configv1.KubeSchedulerProfile{{Plugins: d.plugins(), PluginConfig: d.arguments()}}
	}
	text, err := yaml.Marshal(c)
	if err != nil {
		panic(err)
	}
	return text
}

func (d *generator) plugins() *configv1.Plugins {
	p := &configv1.Plugins{}
	for _, name := range scorePlugins() {
		own := configv1.Plugin{Name: name}
		if !d.oneIn(3) {
			own.Weight = new(int32(1 + d.IntN(9)))
		}
		switch d.IntN(8) {
		case 0:
			p.Score.Disabled = append(p.Score.Disabled, configv1.Plugin{Name: name})
		case 1:
			p.Score.Enabled = append(p.Score.Enabled, own)
		case 2:
			p.MultiPoint.Enabled = append(p.MultiPoint.Enabled, own)
		case 3:
			p.Score.Disabled = append(p.Score.Disabled, configv1.Plugin{Name: name})
			p.Score.Enabled = append(p.Score.Enabled, own)
		}
	}
	for _, name := range []string{"NodeName", "NodePorts", "NodeUnschedulable", "TaintToleration", "NodeResourcesFit", "NodeAffinity", "InterPodAffinity", "PodTopologySpread"} {
		if d.oneIn(12) {
			p.Filter.Disabled = append(p.Filter.Disabled, configv1.Plugin{Name: name})
			p.PreFilter.Disabled = append(p.PreFilter.Disabled, configv1.Plugin{Name: name})
		}
	}
	if d.oneIn(12) {
		p.Score.Disabled = []configv1.Plugin{{Name: "*"}}
	}
	return p
}

func (d *generator) arguments() []configv1.PluginConfig {
	var all []configv1.PluginConfig
	add := func(name string, args any) {
		text, err := json.Marshal(args)
		if err != nil {
			panic(err)
		}
		all = append(all, configv1.PluginConfig{Name: name, Args: runtime.RawExtension{Raw: text}})
	}
	if d.oneIn(2) {
		add("NodeResourcesFit", d.fit())
	}
	if d.oneIn(4) {
		add("NodeResourcesBalancedAllocation", &configv1.NodeResourcesBalancedAllocationArgs{Resources: d.resources(1)})
	}
	if d.oneIn(3) {
		add("InterPodAffinity", &configv1.InterPodAffinityArgs{HardPodAffinityWeight: new(int32(d.IntN(101))), IgnorePreferredTermsOfExistingPods: d.oneIn(2)})
	}
	if d.oneIn(3) {
		added := &v1.NodeAffinity{PreferredDuringSchedulingIgnoredDuringExecution: d.preferredNodes()}
		if d.oneIn(4) {
			added.RequiredDuringSchedulingIgnoredDuringExecution = &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{{
				MatchExpressions: []v1.NodeSelectorRequirement{{Key: v1.LabelTopologyZone, Operator: v1.NodeSelectorOpNotIn, Values: []string{"z"}}}}}}
		}
		add("NodeAffinity", &configv1.NodeAffinityArgs{AddedAffinity: added})
	}
	if d.oneIn(3) {
		add("PodTopologySpread", &configv1.PodTopologySpreadArgs{DefaultingType: configv1.ListDefaulting, DefaultConstraints: d.constraints()})
	}
	return all
}

func (d *generator) constraints() []v1.TopologySpreadConstraint {
	var all []v1.TopologySpreadConstraint
	for _, key := range []string{v1.LabelHostname, v1.LabelTopologyZone, "rack"} {
		if d.oneIn(2) {
			all = append(all, v1.TopologySpreadConstraint{TopologyKey: key, MaxSkew: int32(1 + d.IntN(5)),
				WhenUnsatisfiable: pick(d, v1.ScheduleAnyway, v1.ScheduleAnyway, v1.DoNotSchedule)})
		}
	}
	return all
}

func (d *generator) fit() *configv1.NodeResourcesFitArgs {
	s := &configv1.ScoringStrategy{Type: pick(d, configv1.LeastAllocated, configv1.MostAllocated, configv1.RequestedToCapacityRatio)}
	if d.oneIn(2) {
		s.Resources = d.resources(100)
	}
	if s.Type == configv1.RequestedToCapacityRatio {
		s.RequestedToCapacityRatio = &configv1.RequestedToCapacityRatioParam{Shape: []configv1.UtilizationShapePoint{
			{Utilization: int32(d.IntN(30)), Score: int32(d.IntN(11))}, {Utilization: int32(30 + d.IntN(40)), Score: int32(d.IntN(11))},
			{Utilization: int32(70 + d.IntN(31)), Score: int32(d.IntN(11))}}}
	}
	args := &configv1.NodeResourcesFitArgs{ScoringStrategy: s}
	if d.oneIn(6) {
		args.IgnoredResources = []string{"example.com/gpu"}
	}
	return args
}

func (d *generator) resources(most int) []configv1.ResourceSpec {
	var all []configv1.ResourceSpec
	for _, name := range []string{"cpu", "memory", "ephemeral-storage", "example.com/gpu", "hugepages-2Mi"} {
		if d.oneIn(2) {
			all = append(all, configv1.ResourceSpec{Name: name, Weight: int64(d.IntN(most + 1))})
		}
	}
	return all
}
