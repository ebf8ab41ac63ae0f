package differential_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// This file generates random nodes, classes, namespaces and workloads.

const (
	zoneKey     = corev1.LabelTopologyZone
	archKey     = corev1.LabelArchStable
	poolKey     = "example.com/pool"
	gpuKey      = "example.com/gpu" // an extended resource, and the taint of the nodes that have it
	workloadKey = "app"
	exemptKey   = "example.com/exempt"
	// unmanagedKey keeps KWOK from starting a Pod, and from completing that of a Job.
	unmanagedKey  = "example.com/unmanaged"
	reservedClass = "reserved" // exclusive; it has the GPU nodes

	workloadsPerNamespace = 8
)

var zones = []string{"a", "b", "c"}

type generator struct{ *rand.Rand }

func (g generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func pick[T any](g generator, among ...T) T { return among[g.IntN(len(among))] }

func taint(key string) []corev1.Taint {
	return []corev1.Taint{{Key: key, Effect: corev1.TaintEffectNoSchedule}}
}

// nodes returns one or two ordinary nodes in each zone, and ARM, batch and GPU nodes in random zones.
// They are large enough for all Pods, so that namespaces do not affect each other.
func (g generator) nodes() (all []controlplane.NodeSpec) {
	add := func(zone, arch, pool string, taints []corev1.Taint) {
		capacity := corev1.ResourceList{corev1.ResourcePods: resource.MustParse("1000")}
		if pool == "gpu" {
			capacity[gpuKey] = resource.MustParse("1000")
		}
		all = append(all, controlplane.NodeSpec{
			Name:   fmt.Sprintf("%s-%s-%s-%d", pool, arch, zone, len(all)),
			Labels: map[string]string{zoneKey: zone, archKey: arch, poolKey: pool}, Taints: taints, Capacity: capacity,
		})
	}
	for _, zone := range zones {
		for range 1 + g.IntN(2) {
			add(zone, "amd64", "general", nil)
		}
	}
	for range 1 + g.IntN(2) {
		add(pick(g, zones...), "arm64", "general", pick(g, nil, taint(archKey), taint(archKey)))
		add(pick(g, zones...), "amd64", "batch", taint(poolKey))
	}
	add(pick(g, zones...), "amd64", "gpu", taint(gpuKey))
	return all
}

func classToleration(key string) v1alpha1.Toleration {
	return v1alpha1.Toleration{Key: key, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoSchedule}
}

// sharedPolicy returns the exclusive class, and an exemption for the labelled Pods of two controllers.
func sharedPolicy() []client.Object {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: reservedClass}}
	class.Spec.NodeSelector, class.Spec.Tolerations = map[string]string{poolKey: "gpu"}, []v1alpha1.Toleration{classToleration(gpuKey)}
	class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: gpuKey, Effect: corev1.TaintEffectNoSchedule}}}
	exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "labelled"}}
	exemption.Spec.Usernames = []string{"system:serviceaccount:kube-system:daemon-set-controller", "system:serviceaccount:kube-system:replicaset-controller"}
	exemption.Spec.Reason, exemption.Spec.PodSelector = "platform workloads", &v1alpha1.PodSelector{MatchLabels: map[string]string{exemptKey: "true"}}
	return []client.Object{class, exemption}
}

func (g generator) class(name string) *v1alpha1.AffinityClass {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}}
	spec := &class.Spec
	switch g.IntN(8) {
	case 0, 1:
		spec.NodeSelector = map[string]string{zoneKey: pick(g, zones...)}
	case 2:
		spec.NodeSelector = map[string]string{archKey: pick(g, "amd64", "arm64")}
	case 3, 4:
		spec.NodeSelector = map[string]string{poolKey: pick(g, "general", "batch", "batch")}
	case 5: // it may have no node
		spec.NodeSelector = map[string]string{zoneKey: pick(g, zones...), poolKey: pick(g, "general", "batch")}
	default:
		spec.NodeSelectorTerms = []v1alpha1.NodeSelectorTerm{{MatchExpressions: []v1alpha1.NodeSelectorRequirement{
			{Key: zoneKey, Operator: corev1.NodeSelectorOpIn, Values: g.twoZones()},
		}}}
	}
	for _, key := range []string{archKey, poolKey} {
		if _, selects := spec.NodeSelector[key]; selects && !g.oneIn(4) || g.oneIn(5) {
			spec.Tolerations = append(spec.Tolerations, classToleration(key))
		}
	}
	if g.oneIn(4) {
		spec.TopologySpread = []v1alpha1.TopologySpread{{TopologyKey: zoneKey}}
	}
	return class
}

func (g generator) twoZones() []string {
	without := g.IntN(len(zones))
	return slices.Delete(slices.Clone(zones), without, without+1)
}

// namespace holds the objects of one namespace. No other namespace uses its classes.
type namespace struct {
	object    *corev1.Namespace
	classes   []*v1alpha1.AffinityClass
	storage   []client.Object
	workloads []*workload
}

// workload is a built-in workload, or a Pod without a controller that waits behind a scheduling gate
// while the policy changes.
type workload struct {
	object   client.Object
	manifest client.Object // the object as it was generated
	replicas int           // not used for a DaemonSet
	// ungoverned is what happens to its Pods without any class, and now is what happened last.
	ungoverned, now outcome
}

func (w *workload) key() string { return w.object.GetNamespace() + "/" + w.object.GetName() }

// namespace returns a namespace that is not governed yet, but may have a default class and a list of allowed classes.
func (g generator) namespace(name string) *namespace {
	n := &namespace{object: &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{}}}}
	for _, suffix := range []string{"-x", "-y", "-z"} {
		n.classes = append(n.classes, g.class(name+suffix))
	}
	if !g.oneIn(4) {
		n.object.Annotations[policy.DefaultClassAnnotation] = n.classes[0].Name
	}
	if g.oneIn(3) {
		n.object.Annotations[policy.AllowedClassesAnnotation] = g.allowList(n)
	}
	for i := range workloadsPerNamespace {
		g.addWorkload(n, fmt.Sprintf("w%d", i))
	}
	return n
}

// allowList returns some classes, among them the namespace's default.
func (g generator) allowList(n *namespace) string {
	var names []string
	for _, class := range n.classes {
		if class.Name == n.object.Annotations[policy.DefaultClassAnnotation] || !g.oneIn(3) {
			names = append(names, class.Name)
		}
	}
	if len(names) == 0 || g.oneIn(2) {
		names = append(names, reservedClass)
	}
	return strings.Join(names, ",")
}

func (g generator) addWorkload(n *namespace, name string) {
	selector := &metav1.LabelSelector{MatchLabels: map[string]string{workloadKey: name}}
	meta := metav1.ObjectMeta{Namespace: n.object.Name, Name: name}
	template := corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{workloadKey: name}}}
	template.Spec = corev1.PodSpec{TerminationGracePeriodSeconds: new(int64(0)), Containers: []corev1.Container{{Name: "main", Image: "example.com/app:1"}}}
	class := n.classes[0]
	if g.oneIn(2) {
		class = pick(g, n.classes...)
		metav1.SetMetaDataAnnotation(pick(g, &meta, &meta, &template.ObjectMeta), policy.ClassAnnotation, pick(g, class.Name, class.Name, class.Name, class.Name, class.Name, reservedClass))
	}
	if g.oneIn(8) {
		template.Labels[exemptKey] = "true"
	}
	g.addNodeConstraints(&template.Spec, class)

	w := &workload{replicas: 1 + g.IntN(3)}
	replicas, gates := new(int32(w.replicas)), []corev1.PodSchedulingGate{{Name: "example.com/queue"}}
	switch g.IntN(12) {
	case 0, 1, 2, 3, 4:
		g.addPodConstraints(&template.Spec, selector)
		if g.oneIn(4) {
			template.Spec.SchedulingGates = gates
		}
		w.object = &appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{
			Replicas: replicas, Selector: selector, Template: template, Strategy: appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}, // the test deletes all Pods at once
		}}
	case 5, 6, 7:
		g.addPodConstraints(&template.Spec, selector)
		w.object = &appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{
			Replicas: replicas, Selector: selector, Template: template, PodManagementPolicy: appsv1.ParallelPodManagement,
			VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{ObjectMeta: metav1.ObjectMeta{Name: "data"}, Spec: claimSpec("")}},
		}}
		zone := pick(g, zones...)
		for i := range w.replicas {
			n.addVolume(fmt.Sprintf("data-%s-%d", name, i), pick(g, zone, zone, pick(g, zones...)))
		}
	case 8, 9:
		w.object = &appsv1.DaemonSet{ObjectMeta: meta, Spec: appsv1.DaemonSetSpec{
			Selector: selector, Template: template, UpdateStrategy: appsv1.DaemonSetUpdateStrategy{Type: appsv1.OnDeleteDaemonSetStrategyType},
		}}
	case 10:
		template.Spec.RestartPolicy, template.Labels[unmanagedKey], w.replicas = corev1.RestartPolicyNever, "true", 1
		w.object = &batchv1.Job{ObjectMeta: meta, Spec: batchv1.JobSpec{Template: template}}
	default:
		template.Spec.SchedulingGates, w.replicas, meta.Labels = gates, 1, template.Labels
		w.object = &corev1.Pod{ObjectMeta: meta, Spec: template.Spec}
	}
	w.manifest = w.object.DeepCopyObject().(client.Object)
	n.workloads = append(n.workloads, w)
}

// addNodeConstraints may give a Pod its own choice of nodes, such as the selector of its class.
func (g generator) addNodeConstraints(spec *corev1.PodSpec, class *v1alpha1.AffinityClass) {
	tolerate := func(key string) {
		spec.Tolerations = append(spec.Tolerations, corev1.Toleration{Key: key, Operator: corev1.TolerationOpExists})
	}
	switch g.IntN(14) {
	case 0:
		spec.NodeSelector = map[string]string{zoneKey: pick(g, zones...)}
	case 1:
		spec.NodeSelector = map[string]string{archKey: "amd64"}
	case 2:
		key, value := archKey, "arm64"
		if g.oneIn(2) {
			key, value = poolKey, "batch"
		}
		if spec.NodeSelector = map[string]string{key: value}; !g.oneIn(3) {
			tolerate(key)
		}
	case 3:
		term := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
			{Key: zoneKey, Operator: pick(g, corev1.NodeSelectorOpIn, corev1.NodeSelectorOpNotIn), Values: g.twoZones()},
		}}
		spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}},
		}}
	case 4, 5, 6:
		spec.NodeSelector = maps.Clone(class.Spec.NodeSelector)
	case 7:
		tolerate(pick(g, "", poolKey))
	case 8:
		spec.Containers[0].Resources.Limits = corev1.ResourceList{gpuKey: resource.MustParse("1")}
	}
}

// addPodConstraints may keep a workload's Pods apart.
func (g generator) addPodConstraints(spec *corev1.PodSpec, selector *metav1.LabelSelector) {
	switch g.IntN(8) {
	case 0, 1:
		if spec.Affinity == nil {
			spec.Affinity = &corev1.Affinity{}
		}
		spec.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{
			{TopologyKey: pick(g, corev1.LabelHostname, zoneKey), LabelSelector: selector},
		}}
	case 2:
		spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{TopologyKey: zoneKey, MaxSkew: 1, WhenUnsatisfiable: corev1.DoNotSchedule, LabelSelector: selector}}
	}
}

func claimSpec(volume string) corev1.PersistentVolumeClaimSpec {
	return corev1.PersistentVolumeClaimSpec{
		StorageClassName: new(""), VolumeName: volume, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
	}
}

// addVolume adds a claim, and its volume in a zone.
func (n *namespace) addVolume(claim, zone string) {
	name := n.object.Name + "-" + claim
	wanted := claimSpec(name)
	term := corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: zoneKey, Operator: corev1.NodeSelectorOpIn, Values: []string{zone}}}}
	n.storage = append(n.storage,
		&corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PersistentVolumeSpec{
			Capacity: wanted.Resources.Requests, AccessModes: wanted.AccessModes, ClaimRef: &corev1.ObjectReference{Namespace: n.object.Name, Name: claim},
			PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/data"}},
			NodeAffinity:           &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}}},
		}},
		&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: n.object.Name, Name: claim}, Spec: wanted})
}
