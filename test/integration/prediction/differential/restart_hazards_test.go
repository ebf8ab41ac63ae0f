package differential_test

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// This file generates the workloads for which the obvious command does harm.

// addHazards adds one such workload at random. The three adoptions get all of them in their harmful form,
// so that even the smallest run has each.
func (b *scenarioBuilder) addHazards(kind scenarioKind, namespaces ...*corev1.Namespace) {
	switch kind {
	case adoptWithJob:
		b.addRunningJob()
		b.addRecreateDeployment()
	case adoptWithDisks:
		b.addDiskDeployment(appsv1.RollingUpdateDeploymentStrategyType)
		b.addDatabase(poolKey, "general")
		b.editor = operator
	case adoptWithReservedNodes:
		b.addDaemonSet()
		b.addReservedNodes(namespaces)
	default:
		pick(b.generator, b.addRunningJob, b.addDaemonSet,
			func() { b.addDatabase(zoneKey, pick(b.generator, "z0", "z1")) },
			func() {
				b.addDiskDeployment(pick(b.generator, appsv1.RollingUpdateDeploymentStrategyType, appsv1.RecreateDeploymentStrategyType))
			},
		)()
	}
}

// newHazard returns the parts of a small workload that runs outside the classes if it may.
func (b *scenarioBuilder) newHazard() (metav1.ObjectMeta, *metav1.LabelSelector, corev1.PodTemplateSpec) {
	meta, selector, template := b.newWorkload()
	template.Spec.Containers[0].Resources.Requests = cpu("0")
	template.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		PreferredDuringSchedulingIgnoredDuringExecution: []corev1.PreferredSchedulingTerm{{Weight: 100, Preference: nodeTerm(poolKey, "general")}},
	}}
	return meta, selector, template
}

func nodeTerm(key, value string) corev1.NodeSelectorTerm {
	return corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: corev1.NodeSelectorOpIn, Values: []string{value}}}}
}

// addRunningJob adds a Job that fails if its Pod is deleted.
func (b *scenarioBuilder) addRunningJob() {
	meta, _, template := b.newHazard()
	template.Spec.RestartPolicy, template.Labels[unmanagedKey] = corev1.RestartPolicyNever, "true"
	b.add(&batchv1.Job{ObjectMeta: meta, Spec: batchv1.JobSpec{BackoffLimit: new(int32(0)), Template: template}})
}

func (b *scenarioBuilder) addRecreateDeployment() {
	meta, selector, template := b.newHazard()
	b.add(&appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{
		Replicas: new(int32(3)), Selector: selector, Template: template, Strategy: appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType},
	}})
}

func (b *scenarioBuilder) addDaemonSet() {
	meta, selector, template := b.newHazard()
	b.add(&appsv1.DaemonSet{ObjectMeta: meta, Spec: appsv1.DaemonSetSpec{Selector: selector, Template: template}})
}

// addDiskDeployment adds a Deployment whose disk every node can attach, but only one at a time.
func (b *scenarioBuilder) addDiskDeployment(strategy appsv1.DeploymentStrategyType) {
	meta, selector, template := b.newHazard()
	b.addDisk(meta.Name, nodeTerm(scenarioKey, b.name))
	template.Labels[unmanagedKey] = "true"
	template.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: meta.Name}}}}
	b.add(&appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{
		Replicas: new(int32(1)), Selector: selector, Template: template, Strategy: appsv1.DeploymentStrategy{Type: strategy},
	}})
}

// addDatabase adds a StatefulSet whose disks only the nodes with a label can attach.
func (b *scenarioBuilder) addDatabase(key, value string) {
	meta, selector, template := b.newHazard()
	b.addStatefulSet(meta, selector, template, nodeTerm(key, value))
}

func (b *scenarioBuilder) addStatefulSet(meta metav1.ObjectMeta, selector *metav1.LabelSelector, template corev1.PodTemplateSpec, diskNodes corev1.NodeSelectorTerm) {
	const replicas = 2
	template.Labels[unmanagedKey] = "true"
	for i := range replicas {
		b.addDisk(fmt.Sprintf("data-%s-%d", meta.Name, i), diskNodes)
	}
	b.add(&appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{
		Replicas: new(int32(replicas)), Selector: selector, Template: template,
		VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{ObjectMeta: metav1.ObjectMeta{Name: "data"}, Spec: claimSpec("")}},
	}})
}

// addDisk adds a claim that is bound to a ReadWriteOnce CSI volume.
func (b *scenarioBuilder) addDisk(claim string, nodes corev1.NodeSelectorTerm) {
	const driver = "disk.example.com"
	name := b.name + "-" + claim
	wanted := claimSpec(name)
	b.add(
		&storagev1.CSIDriver{ObjectMeta: metav1.ObjectMeta{Name: driver}, Spec: storagev1.CSIDriverSpec{AttachRequired: new(true)}},
		&corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PersistentVolumeSpec{
			Capacity: wanted.Resources.Requests, AccessModes: wanted.AccessModes, ClaimRef: &corev1.ObjectReference{Namespace: b.name, Name: claim},
			PersistentVolumeSource: corev1.PersistentVolumeSource{CSI: &corev1.CSIPersistentVolumeSource{Driver: driver, VolumeHandle: name}},
			NodeAffinity:           &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{nodes}}},
		}},
		&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: b.name, Name: claim}, Spec: wanted},
	)
}

// addReservedNodes adds an exclusive class that the namespace may use, and a Deployment that fits no other
// class. The taint of the class's first node has a value, and a Pod of another namespace runs there. Its second
// node lacks that taint, and adding it would strand the neighbours' database, which has a disk in every pool.
func (b *scenarioBuilder) addReservedNodes(namespaces []*corev1.Namespace) {
	key := "example.com/gpu-" + b.name
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: b.name + "-gpu"}}
	class.Spec.NodeSelector, class.Spec.Tolerations = map[string]string{key: "true"}, []v1alpha1.Toleration{classToleration(key)}
	class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: key, Effect: corev1.TaintEffectNoSchedule}}}
	for _, namespace := range namespaces {
		namespace.Annotations[policy.AllowedClassesAnnotation] = b.name + "-a," + class.Name
	}
	b.nodeSpecs = append(b.nodeSpecs, controlplane.NodeSpec{
		Name: class.Name, Labels: map[string]string{scenarioKey: b.name, poolKey: reservedClass, zoneKey: "z0", rackKey: "general", key: "true", corev1.LabelHostname: class.Name},
		Taints: []corev1.Taint{{Key: key, Value: "present", Effect: corev1.TaintEffectNoSchedule}},
	}, controlplane.NodeSpec{
		Name: class.Name + "-new", Labels: map[string]string{scenarioKey: b.name, poolKey: "new", zoneKey: "z0", key: "true", corev1.LabelHostname: class.Name + "-new"},
		Taints: taint(maintenanceKey), // only the database tolerates it
	})
	foreign := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: neighbourNamespace(b.name), Name: "foreign"}, Spec: b.podSpec()}
	foreign.Spec.NodeName, b.foreignNamespace = class.Name, foreign.Namespace

	meta, selector, template := b.newHazard()
	template.Spec.NodeSelector[rackKey] = "general"
	b.add(class, foreign, &appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{Replicas: new(int32(1)), Selector: selector, Template: template}})
}
