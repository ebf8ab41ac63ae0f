package differential_test

import (
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file generates scenarios in which workloads move onto small nodes that others use too.

// scenarioKey labels the nodes of a scenario. Every Pod selects it.
const scenarioKey = "example.com/scenario"

// rackKey is a node label that differs between the pools, but that no class selects.
const rackKey = "example.com/rack"

// scenarioKind says what changes in a scenario.
type scenarioKind int

const (
	adoptWithJob scenarioKind = iota
	adoptWithDisks
	adoptWithReservedNodes
	undoAdoption
	changeDefaultClass
	applyWorkloadsClientSide
	applyWorkloadsServerSide
	relabelNodes
	taintNoSchedule
	taintNoExecute
	editSelectorKeepingNodes
	editSelectorLosingNodes
	scenarioKinds // their number
)

// scenarioBuilder holds a scenario while it is generated.
type scenarioBuilder struct {
	generator
	*scenario
	t *testing.T

	small                              []string // the nodes of the pools a and b
	hasDevices, hasVolumes, hasUrgency bool
	running                            []string // the workloads that have Pods
	startsInClass                      bool     // the workloads run in the class a before the change
	usesDevices, usesVolumes           bool
	workloadCount, idleCount           int
}

func cpu(amount string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(amount)}
}

// scenario returns a namespace with workloads, and a change to the nodes that all of them can use. Its nodes
// are those of two small pools, and of a large one that is in no class.
func (g generator) scenario(t *testing.T, name string, kind scenarioKind) *scenario {
	b := &scenarioBuilder{generator: g, t: t, scenario: &scenario{name: name, dropsBroken: true}}
	b.startsInClass = kind > adoptWithReservedNodes
	b.apply, b.editor = pick(g, clientSideApply, serverSideApply), pick(g, developer, operator)
	b.hasDevices, b.hasVolumes, b.hasUrgency = g.oneIn(3), g.oneIn(3), g.oneIn(4)
	tainted := g.oneIn(4)
	b.addNodes(tainted)
	a := b.newClass("a", tainted)
	b.add(a, b.newClass("b", tainted))

	ungoverned := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{policy.DefaultClassAnnotation: a.Name}}}
	governed := ungoverned.DeepCopy()
	governed.Labels = map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"}
	b.addNeighbours()
	b.addHazards(kind, ungoverned, governed)
	b.addNeighbourDatabase()
	for range 4 + g.IntN(2) {
		b.addWorkload()
	}
	b.addNamespaceObjects()
	if kind == adoptWithReservedNodes {
		b.removeQuota()
	}
	b.addChange(kind, a, ungoverned, governed)
	b.changeText = toYAML(t, b.change)
	return b.scenario
}

// addChange adds the Namespace as it is before the change, and the change.
func (b *scenarioBuilder) addChange(kind scenarioKind, a *v1alpha1.AffinityClass, ungoverned, governed *corev1.Namespace) {
	moved := governed.DeepCopy()
	moved.Annotations[policy.DefaultClassAnnotation] = b.name + "-b"
	changeNamespace := func(before, after *corev1.Namespace) {
		b.add(before)
		b.change = append(b.change, b.toUnstructured(after))
	}
	switch kind {
	case undoAdoption:
		changeNamespace(governed, ungoverned)
	case changeDefaultClass:
		changeNamespace(governed, moved)
	case applyWorkloadsClientSide, applyWorkloadsServerSide:
		b.add(moved)
		b.apply = map[scenarioKind]string{applyWorkloadsClientSide: clientSideApply, applyWorkloadsServerSide: serverSideApply}[kind]
		b.changeWorkloads()
	case relabelNodes, taintNoSchedule, taintNoExecute:
		b.add(governed)
		b.changeNodes(map[scenarioKind]corev1.TaintEffect{taintNoSchedule: corev1.TaintEffectNoSchedule, taintNoExecute: corev1.TaintEffectNoExecute}[kind])
	case editSelectorKeepingNodes, editSelectorLosingNodes:
		b.add(governed)
		b.editSelector(kind, a)
	default:
		changeNamespace(ungoverned, governed)
	}
}

// removeEmptyFields removes the fields that Go's encoder adds and that nobody writes, such as "resources: {}".
func removeEmptyFields(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			removeEmptyFields(item)
		}
	case map[string]any:
		for key, field := range value {
			removeEmptyFields(field)
			if nested, isMap := field.(map[string]any); field == nil || isMap && len(nested) == 0 {
				delete(value, key)
			}
		}
	}
}

func (b *scenarioBuilder) add(added ...client.Object) {
	for _, object := range added {
		b.before = append(b.before, b.toUnstructured(object))
	}
}

func (b *scenarioBuilder) toUnstructured(object client.Object) *unstructured.Unstructured {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	objects.Must(b.t, err)
	delete(content, "status")
	removeEmptyFields(content)
	kind, err := apiutil.GVKForObject(object, scheme.Scheme)
	if _, isClass := object.(*v1alpha1.AffinityClass); isClass {
		kind, err = v1alpha1.GroupVersion.WithKind("AffinityClass"), nil
	}
	objects.Must(b.t, err)
	converted := &unstructured.Unstructured{Object: content}
	converted.SetGroupVersionKind(kind)
	return converted
}

func (b *scenarioBuilder) addNodes(tainted bool) {
	for _, pool := range []string{"general", "a", "b"} {
		for i := range pick(b.generator, 2, 3, 3, 4) {
			node := controlplane.NodeSpec{
				Name: fmt.Sprint(b.name, "-", pool, i), Capacity: cpu("32"),
				Labels: map[string]string{scenarioKey: b.name, poolKey: pool, rackKey: pool, zoneKey: fmt.Sprint("z", i%2)},
			}
			node.Labels[corev1.LabelHostname] = node.Name
			if pool != "general" {
				node.Capacity, b.small = cpu(pick(b.generator, "4", "8", "8")), append(b.small, node.Name)
				if tainted {
					node.Taints = taint(poolKey)
				}
			}
			b.nodeSpecs = append(b.nodeSpecs, node)
		}
	}
}

func (b *scenarioBuilder) newClass(pool string, tainted bool) *v1alpha1.AffinityClass {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: b.name + "-" + pool}}
	class.Spec.NodeSelector = map[string]string{poolKey: pool}
	if tainted {
		class.Spec.Tolerations = []v1alpha1.Toleration{classToleration(poolKey)}
	}
	if b.oneIn(5) {
		class.Spec.TopologySpread = []v1alpha1.TopologySpread{{TopologyKey: zoneKey}}
	}
	return class
}

func (b *scenarioBuilder) podSpec() corev1.PodSpec {
	return corev1.PodSpec{
		NodeSelector: map[string]string{scenarioKey: b.name}, TerminationGracePeriodSeconds: new(int64(0)),
		Containers: []corev1.Container{{Name: "main", Image: "example.com/app:1"}},
	}
}

// largestRequest returns more CPU than a small node has, unless the workloads must start on one.
func (b *scenarioBuilder) largestRequest() string {
	if b.startsInClass {
		return "3"
	}
	return "9"
}

var hostPort = []corev1.ContainerPort{{ContainerPort: 443, HostPort: 443}}

// addNeighbours puts Pods of another namespace on some of the small nodes. Sometimes they fill all,
// except those of the class a if the workloads start there.
func (b *scenarioBuilder) addNeighbours() {
	namespace, crowded := neighbourNamespace(b.name), b.oneIn(7) || b.hasUrgency && b.oneIn(2)
	b.add(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	for _, node := range b.nodeSpecs {
		if !slices.Contains(b.small, node.Name) || !crowded && !b.oneIn(3) {
			continue
		}
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: node.Name, Labels: map[string]string{"role": "neighbour"}}, Spec: b.podSpec()}
		pod.Spec.NodeName, pod.Spec.Containers[0].Resources.Requests = node.Name, cpu(pick(b.generator, "1", "2", "3"))
		if crowded && (!b.startsInClass || node.Labels[poolKey] != "a") {
			pod.Spec.Containers[0].Resources.Requests = node.Capacity
		}
		if b.oneIn(3) {
			pod.Spec.Containers[0].Ports = hostPort
		}
		b.add(pod)
	}
}

// addNamespaceObjects may add a LimitRange, a quota, a PriorityClass, devices and unbound volumes. The
// large nodes have plenty of those, and the small ones few or none.
func (b *scenarioBuilder) addNamespaceObjects() {
	own, clusterWide := metav1.ObjectMeta{Namespace: b.name, Name: "own"}, metav1.ObjectMeta{Name: b.name}
	if b.oneIn(3) {
		b.add(&corev1.LimitRange{ObjectMeta: own, Spec: corev1.LimitRangeSpec{Limits: []corev1.LimitRangeItem{
			{Type: corev1.LimitTypeContainer, DefaultRequest: cpu(pick(b.generator, "500m", "1", b.largestRequest()))},
		}}})
	}
	if b.oneIn(10) {
		b.add(&corev1.ResourceQuota{ObjectMeta: own, Spec: corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{corev1.ResourcePods: *resource.NewQuantity(5+b.Int64N(4), resource.DecimalSI)}}})
	}
	if b.hasUrgency {
		b.add(&schedulingv1.PriorityClass{ObjectMeta: clusterWide, Value: 1000})
	}
	if b.usesDevices {
		request := resourcev1.DeviceRequest{Name: "one", Exactly: &resourcev1.ExactDeviceRequest{DeviceClassName: b.name}}
		b.add(&resourcev1.DeviceClass{ObjectMeta: clusterWide}, &resourcev1.ResourceClaimTemplate{ObjectMeta: own, Spec: resourcev1.ResourceClaimTemplateSpec{
			Spec: resourcev1.ResourceClaimSpec{Devices: resourcev1.DeviceClaim{Requests: []resourcev1.DeviceRequest{request}}},
		}})
	}
	if b.usesVolumes {
		b.add(&storagev1.StorageClass{ObjectMeta: clusterWide, Provisioner: "kubernetes.io/no-provisioner", VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer)})
	}
	few := pick(b.generator, 0, 1, 4, 4)
	for _, node := range b.nodeSpecs {
		count := 4
		if slices.Contains(b.small, node.Name) {
			count = few
		}
		if b.usesDevices && count > 0 {
			b.addDevices(node.Name, count)
		}
		for i := 0; b.usesVolumes && i < count; i++ {
			b.addLocalVolume(node.Name, i)
		}
	}
}

// removeQuota is for a scenario that every run must test. Its DaemonSet alone can use up the quota, and most of
// its workloads would then be deleted before the change.
func (b *scenarioBuilder) removeQuota() {
	b.before = slices.DeleteFunc(b.before, hasKind("ResourceQuota"))
}

func (b *scenarioBuilder) addDevices(node string, count int) {
	slice := &resourcev1.ResourceSlice{ObjectMeta: metav1.ObjectMeta{Name: node}, Spec: resourcev1.ResourceSliceSpec{
		Driver: "example.com", NodeName: &node, Pool: resourcev1.ResourcePool{Name: node, Generation: 1, ResourceSliceCount: 1},
	}}
	for i := range count {
		slice.Spec.Devices = append(slice.Spec.Devices, resourcev1.Device{Name: fmt.Sprint("device", i)})
	}
	b.add(slice)
}

func (b *scenarioBuilder) addLocalVolume(node string, number int) {
	wanted := claimSpec("")
	term := nodeTerm(corev1.LabelHostname, node)
	b.add(&corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint(node, "-", number)}, Spec: corev1.PersistentVolumeSpec{
		Capacity: wanted.Resources.Requests, AccessModes: wanted.AccessModes, StorageClassName: b.name,
		PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/data"}},
		NodeAffinity:           &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}}},
	}})
}

// newWorkload returns the parts that all kinds of workloads have.
func (b *scenarioBuilder) newWorkload() (metav1.ObjectMeta, *metav1.LabelSelector, corev1.PodTemplateSpec) {
	name := fmt.Sprint("w", b.workloadCount)
	b.workloadCount++
	meta, selector := metav1.ObjectMeta{Namespace: b.name, Name: name}, &metav1.LabelSelector{MatchLabels: map[string]string{workloadKey: name}}
	template := corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{workloadKey: name}}, Spec: b.podSpec()}
	if b.settings != nil {
		b.choosePlacement(&meta, &template.Spec)
	}
	return meta, selector, template
}

// maxIdle limits the idle workloads of a scenario, because they are started one after the other.
const maxIdle = 2

func (b *scenarioBuilder) addWorkload() {
	meta, selector, template := b.newWorkload()
	if amount := pick(b.generator, "", "250m", "250m", "500m", "500m", "1", "1", "2", "2", "3", b.largestRequest()); amount != "" {
		template.Spec.Containers[0].Resources.Requests = cpu(amount)
	}
	kind := b.IntN(10)
	if b.idleCount == maxIdle {
		kind = b.IntN(7)
	}
	idle, replicas := kind >= 7, new(int32(1+b.IntN(3)))
	b.addNeeds(&template.Spec, selector, idle)
	b.usesDevices = b.usesDevices || len(template.Spec.ResourceClaims) > 0
	b.usesVolumes = b.usesVolumes || len(template.Spec.Volumes) > 0
	if idle {
		*replicas = 0
		b.idleCount++
	} else {
		b.running = append(b.running, meta.Name)
	}
	switch kind {
	case 5, 6:
		b.add(&appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{
			Replicas: replicas, Selector: selector, Template: template, PodManagementPolicy: pick(b.generator, appsv1.ParallelPodManagement, appsv1.OrderedReadyPodManagement),
		}})
	case 8, 9:
		template.Spec.RestartPolicy, template.Labels[unmanagedKey] = corev1.RestartPolicyNever, "true"
		if kind == 8 {
			b.add(&batchv1.Job{ObjectMeta: meta, Spec: batchv1.JobSpec{Suspend: new(true), Template: template}})
			return
		}
		b.add(&batchv1.CronJob{ObjectMeta: meta, Spec: batchv1.CronJobSpec{Schedule: "@yearly", Suspend: new(true), JobTemplate: batchv1.JobTemplateSpec{Spec: batchv1.JobSpec{Template: template}}}})
	default:
		inPlace := &appsv1.RollingUpdateDeployment{MaxSurge: new(intstr.FromInt32(0)), MaxUnavailable: new(intstr.FromInt32(1))}
		strategy := pick(b.generator, appsv1.DeploymentStrategy{}, appsv1.DeploymentStrategy{},
			appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}, appsv1.DeploymentStrategy{RollingUpdate: inPlace})
		b.add(&appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{Replicas: replicas, Selector: selector, Template: template, Strategy: strategy}})
	}
}

// addNeeds may give a Pod one need besides CPU.
func (b *scenarioBuilder) addNeeds(spec *corev1.PodSpec, own *metav1.LabelSelector, idle bool) {
	term := func(key string, selector *metav1.LabelSelector, namespaces ...string) []corev1.PodAffinityTerm {
		return []corev1.PodAffinityTerm{{TopologyKey: key, LabelSelector: selector, Namespaces: namespaces}}
	}
	claim := claimSpec("")
	claim.StorageClassName = &b.name
	switch need := b.IntN(18); {
	case need == 0:
		spec.Containers[0].Ports = hostPort
	case need == 1:
		spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: term(corev1.LabelHostname, own)}}
	case need == 2:
		neighbours := &metav1.LabelSelector{MatchLabels: map[string]string{"role": "neighbour"}}
		spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: term(corev1.LabelHostname, neighbours, neighbourNamespace(b.name))}}
	case need <= 4 && len(b.running) > 0 && !idle:
		target := &metav1.LabelSelector{MatchLabels: map[string]string{workloadKey: pick(b.generator, b.running...)}}
		spec.Affinity = &corev1.Affinity{PodAffinity: &corev1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: term(pick(b.generator, corev1.LabelHostname, zoneKey), target)}}
	case need == 5:
		spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{
			TopologyKey: zoneKey, MaxSkew: 1, WhenUnsatisfiable: corev1.DoNotSchedule, LabelSelector: own, MatchLabelKeys: pick(b.generator, nil, []string{appsv1.DefaultDeploymentUniqueLabelKey}),
		}}
	case need >= 6 && need <= 9 && b.hasDevices:
		spec.ResourceClaims = []corev1.PodResourceClaim{{Name: "device", ResourceClaimTemplateName: new("own")}}
	case need >= 10 && need <= 14 && b.hasVolumes && idle:
		name := own.MatchLabels[workloadKey]
		b.add(&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: b.name, Name: name}, Spec: claim})
		spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name}}}}
	case need >= 10 && need <= 12 && b.hasVolumes:
		spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{Ephemeral: &corev1.EphemeralVolumeSource{VolumeClaimTemplate: &corev1.PersistentVolumeClaimTemplate{Spec: claim}}}}}
	case need >= 14 && b.hasUrgency && !idle:
		spec.PriorityClassName = b.name
	}
}
