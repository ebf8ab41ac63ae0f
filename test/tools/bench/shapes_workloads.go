package main

import (
	"cmp"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file generates the workloads of a cluster with a given shape, and does the work of the controllers, the webhook
// and the scheduler for them.

const agentCPU = 50 // millicores

// shapedWorkload is a workload that has yet to be stored. Its Deployment also serves as the source for a StatefulSet.
type shapedWorkload struct {
	*appsv1.Deployment
	class    *shapedClass
	priority int32
	isStale  bool
	nodes    []*shapedNode // of its Pods; nil entries for Pending ones
}

// plainDeployment returns a Deployment without scheduling constraints.
func plainDeployment(namespace string, n int, millicores int64) *appsv1.Deployment {
	d := scaleDeployment(namespace, n)
	spec := &d.Spec.Template.Spec
	spec.Affinity, spec.TopologySpreadConstraints = &corev1.Affinity{}, nil
	spec.Containers[0].Resources.Requests[corev1.ResourceCPU] = *resource.NewMilliQuantity(millicores, resource.DecimalSI)
	return d
}

func requireNodes(term corev1.NodeSelectorTerm) *corev1.NodeSelector {
	return &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}}
}

func requirement(key string, operator corev1.NodeSelectorOperator, value string) []corev1.NodeSelectorRequirement {
	return []corev1.NodeSelectorRequirement{{Key: key, Operator: operator, Values: []string{value}}}
}

func (c *shapedCluster) addDaemonSet(n int) {
	from := plainDeployment(agentNamespace, n, agentCPU)
	from.Spec.Template.Spec.HostNetwork = true
	from.Spec.Template.Spec.Containers[0].Ports = nil
	from.Spec.Template.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	count := int32(len(c.nodes)) //nolint:gosec // no cluster has so many nodes
	set := &appsv1.DaemonSet{
		ObjectMeta: from.ObjectMeta, Spec: appsv1.DaemonSetSpec{Selector: from.Spec.Selector, Template: from.Spec.Template},
		Status: appsv1.DaemonSetStatus{ObservedGeneration: 1, DesiredNumberScheduled: count, CurrentNumberScheduled: count, UpdatedNumberScheduled: count, NumberReady: count},
	}
	c.add(set)

	for i, node := range c.nodes {
		pod := newPodOf(set, &set.Spec.Template, i)
		pin := requireNodes(corev1.NodeSelectorTerm{MatchFields: requirement(metav1.ObjectNameField, corev1.NodeSelectorOpIn, node.Name)})
		pod.Spec.Affinity.NodeAffinity = &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: pin}
		node.take(agentCPU)
		c.addPod(pod, node)
	}
}

func (n *shapedNode) take(millicores int64) {
	n.freeCPU -= millicores
	n.freePods--
}

// newWorkload draws the size and constraints of a workload, and chooses its nodes.
func (c *shapedCluster) newWorkload(namespace string, n int, class *shapedClass, previous *shapedWorkload) *shapedWorkload {
	// The workloads of a large namespace would not fit into its default class, so they name those of all shared pools.
	const maxInDefaultClass = 100
	namesClass := n >= maxInDefaultClass
	if pool := c.nodes[c.rng.IntN(len(c.nodes))].pool; namesClass && !c.isReserved(pool) {
		class = c.classList[pool]
	}

	nodeCPU := c.nodes[0].Status.Allocatable.Cpu().MilliValue()
	meanCPU := (c.cpuShare*float64(nodeCPU) - float64(c.daemonSets*agentCPU)) / float64(podsPerNode-c.daemonSets)
	millicores := int64(meanCPU * []float64{0.25, 0.5, 0.5, 1, 1, 1.25, 2.5}[c.rng.IntN(7)])
	count := cmp.Or(int(c.replicasPerNode*float64(len(c.nodes))), c.replicas[c.rng.IntN(len(c.replicas))])
	w := &shapedWorkload{class: class, priority: priorities[c.rng.IntN(len(priorities))], isStale: c.draw(c.staleShare)}
	if w.isStale {
		class = c.classList[0]
	}

	// A Pending Pod needs an almost empty node, and cannot preempt its way to one.
	if n > 0 && c.draw(c.pendingShare) {
		millicores, w.priority, w.nodes = nodeCPU*9/10, priorities[0], make([]*shapedNode, count)
	} else {
		w.nodes = class.schedule(count, millicores)
	}

	w.Deployment = plainDeployment(namespace, n, millicores)
	w.Spec.Replicas = new(int32(len(w.nodes))) //nolint:gosec // no workload has so many Pods
	w.Spec.Template.Spec.PriorityClassName = priorityName(w.priority)
	if namesClass {
		w.Annotations = map[string]string{policy.ClassAnnotation: w.class.object.Name}
	}
	c.constrain(w, previous)
	return w
}

// schedule spreads Pods over the zones, on the emptiest nodes and at most one on each. It returns fewer nodes than
// count if a zone runs out of them.
func (class *shapedClass) schedule(count int, millicores int64) (chosen []*shapedNode) {
	byFreeCPU := func(a, b *shapedNode) int { return cmp.Compare(b.freeCPU, a.freeCPU) }
	for _, nodes := range class.zones {
		slices.SortStableFunc(nodes, byFreeCPU)
	}
	slices.SortStableFunc(class.zones, func(a, b []*shapedNode) int { return byFreeCPU(a[0], b[0]) })

	for i := range count {
		nodes, rank := class.zones[i%len(class.zones)], i/len(class.zones)
		if rank >= len(nodes) || nodes[rank].freeCPU < millicores || nodes[rank].freePods == 0 {
			break
		}
		nodes[rank].take(millicores)
		chosen = append(chosen, nodes[rank])
	}
	return chosen
}

// constrain adds constraints that the chosen nodes satisfy.
func (c *shapedCluster) constrain(w, previous *shapedWorkload) {
	spec, own := &w.Spec.Template.Spec, w.Spec.Selector
	if c.draw(c.spreadShare) {
		apart := corev1.PodAffinityTerm{LabelSelector: own, TopologyKey: corev1.LabelHostname}
		byZone := corev1.TopologySpreadConstraint{LabelSelector: own, TopologyKey: corev1.LabelTopologyZone, MaxSkew: 1, WhenUnsatisfiable: corev1.ScheduleAnyway}
		switch c.rng.IntN(4) {
		case 0:
			spec.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{apart}}
		case 1:
			spec.Affinity.PodAntiAffinity = &corev1.PodAntiAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.WeightedPodAffinityTerm{{Weight: 100, PodAffinityTerm: apart}}}
		case 2:
			byZone.WhenUnsatisfiable = corev1.DoNotSchedule
			fallthrough
		default:
			spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{byZone}
		}
	}

	previousIsInAllZones := previous != nil && len(previous.nodes) >= shapeZones && previous.nodes[0] != nil
	if previousIsInAllZones && c.draw(c.followingShare) {
		near := corev1.PodAffinityTerm{LabelSelector: previous.Spec.Selector, TopologyKey: corev1.LabelTopologyZone}
		spec.Affinity.PodAffinity = &corev1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{near}}
	}

	if c.draw(c.selectingShare) {
		unique := requirement(rackLabel, corev1.NodeSelectorOpNotIn, fmt.Sprint("retired-", len(c.objects)))
		spec.Affinity.NodeAffinity = &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: requireNodes(corev1.NodeSelectorTerm{MatchExpressions: unique})}
	}
}

// addWorkload stores a workload with its release, budget, Pods and volumes.
func (c *shapedCluster) addWorkload(w *shapedWorkload) error {
	if c.tenants {
		spec, _ := release().Object["spec"].(map[string]any)
		deployer := objects.Release(w.Namespace, w.Name, spec)
		deployer.SetAnnotations(map[string]string{"affinity.cozystack.io/delivery": "pod"})
		c.add(deployer)
		w.Labels = labels.Merge(w.Labels, labels.Set{"helm.toolkit.fluxcd.io/name": w.Name, "helm.toolkit.fluxcd.io/namespace": w.Namespace})
	}

	count, ready := *w.Spec.Replicas, *w.Spec.Replicas
	if slices.Contains(w.nodes, nil) {
		ready = 0
	}
	isStateful := c.draw(c.statefulShare)
	top, owner, template := c.addControllers(w, isStateful, ready)
	if w.class == c.classList[0] && ready == count && int(count) > c.sampleReplicas {
		c.sample, c.sampleReplicas = top, int(count)
	}
	if count > 1 && c.draw(0.5) {
		c.add(&policyv1.PodDisruptionBudget{
			ObjectMeta: named(w.Namespace, w.Name), Spec: policyv1.PodDisruptionBudgetSpec{Selector: w.Spec.Selector, MaxUnavailable: new(intstr.FromInt32(1))},
			Status: policyv1.PodDisruptionBudgetStatus{ObservedGeneration: 1, DisruptionsAllowed: min(ready, 1), CurrentHealthy: ready, DesiredHealthy: count - 1, ExpectedPods: count},
		})
	}

	for i, node := range w.nodes {
		pod := newPodOf(owner, template, i)
		pod.Spec.Priority = &w.priority
		if !w.isStale {
			if err := inject(pod, w.class); err != nil {
				return err
			}
		}
		if isStateful {
			pod.Labels[appsv1.StatefulSetPodNameLabel] = pod.Name
			c.addVolume(pod, cmp.Or(node, w.class.zones[i%len(w.class.zones)][0]))
		}
		c.addPod(pod, node)
	}
	return nil
}

// addControllers stores a StatefulSet, or a Deployment and its ReplicaSet. It returns the object that a user applies,
// the owner of the Pods, and their template.
func (c *shapedCluster) addControllers(w *shapedWorkload, isStateful bool, ready int32) (top, owner client.Object, template *corev1.PodTemplateSpec) {
	count := *w.Spec.Replicas
	template = w.Spec.Template.DeepCopy()
	// The hash of a real template differs between workloads, and the default spread constraints select Pods by it.
	revision := fmt.Sprintf("%x", len(c.objects))
	if isStateful {
		template.Labels[appsv1.ControllerRevisionHashLabelKey] = revision
		set := &appsv1.StatefulSet{
			ObjectMeta: w.ObjectMeta,
			Spec: appsv1.StatefulSetSpec{
				Replicas: &count, Selector: w.Spec.Selector, Template: w.Spec.Template, PodManagementPolicy: appsv1.ParallelPodManagement,
				VolumeClaimTemplates: []corev1.PersistentVolumeClaim{*newClaim("", "data")},
			},
			Status: appsv1.StatefulSetStatus{
				ObservedGeneration: 1, Replicas: count, UpdatedReplicas: count, ReadyReplicas: ready, AvailableReplicas: ready, CurrentRevision: revision, UpdateRevision: revision,
			},
		}
		c.add(set)
		return set, set, template
	}

	w.Status = appsv1.DeploymentStatus{ObservedGeneration: 1, Replicas: count, UpdatedReplicas: count, ReadyReplicas: ready, AvailableReplicas: ready}
	c.add(w.Deployment)
	template.Labels[appsv1.DefaultDeploymentUniqueLabelKey] = revision
	set := &appsv1.ReplicaSet{
		ObjectMeta: childOf(w.Deployment, revision, template.Labels),
		Spec:       appsv1.ReplicaSetSpec{Replicas: &count, Selector: &metav1.LabelSelector{MatchLabels: template.Labels}, Template: *template},
		Status:     appsv1.ReplicaSetStatus{ObservedGeneration: 1, Replicas: count, ReadyReplicas: ready, AvailableReplicas: ready},
	}
	c.add(set)
	return w.Deployment, set, template
}

func childOf(owner client.Object, suffix string, labels map[string]string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: owner.GetNamespace(), Name: owner.GetName() + "-" + suffix, Labels: labels,
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GetObjectKind().GroupVersionKind())},
	}
}

func newPodOf(owner client.Object, template *corev1.PodTemplateSpec, n int) *corev1.Pod {
	template = template.DeepCopy()
	return &corev1.Pod{ObjectMeta: childOf(owner, fmt.Sprint(n), template.Labels), Spec: template.Spec}
}

func inject(pod *corev1.Pod, class *shapedClass) error {
	injection, err := affinityclass.Inject(pod, class.compiled)
	if err != nil {
		return err
	}
	const maxRecordBytes = 4096
	injection.Apply(pod)
	pod.Annotations = map[string]string{affinityclass.InjectedAnnotation: injection.Record(maxRecordBytes)}
	pod.Labels[policy.ClassLabel] = class.object.Name
	return nil
}

// addPod stores a Pod that runs on a node, or is Pending if that is nil.
func (c *shapedCluster) addPod(pod *corev1.Pod, node *shapedNode) {
	if node == nil {
		pod.Status = corev1.PodStatus{Phase: corev1.PodPending, Conditions: []corev1.PodCondition{{
			Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: "Insufficient cpu",
		}}}
	} else {
		pod.Spec.NodeName = node.Name
		setRunning(pod)
	}
	c.add(pod)
	c.pods++
}

func newClaim(namespace, name string) *corev1.PersistentVolumeClaim {
	return &corev1.PersistentVolumeClaim{ObjectMeta: named(namespace, name), Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}, StorageClassName: new(diskClass),
		Resources: corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("10Gi")}},
	}}
}

// addVolume gives a Pod of a StatefulSet a bound claim, whose volume is attached to a node and confined to its zone.
func (c *shapedCluster) addVolume(pod *corev1.Pod, node *shapedNode) {
	name := fmt.Sprint("volume-", len(c.objects))
	claim := newClaim(pod.Namespace, "data-"+pod.Name)
	claim.Spec.VolumeName, claim.Status.Phase = name, corev1.ClaimBound
	c.add(claim)
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: "data", VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name},
	}})

	zone := requirement(corev1.LabelTopologyZone, corev1.NodeSelectorOpIn, node.Labels[corev1.LabelTopologyZone])
	c.add(&corev1.PersistentVolume{
		ObjectMeta: named("", name), Status: corev1.PersistentVolumeStatus{Phase: corev1.VolumeBound},
		Spec: corev1.PersistentVolumeSpec{
			AccessModes: claim.Spec.AccessModes, Capacity: claim.Spec.Resources.Requests, StorageClassName: diskClass,
			ClaimRef:               &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
			NodeAffinity:           &corev1.VolumeNodeAffinity{Required: requireNodes(corev1.NodeSelectorTerm{MatchExpressions: zone})},
			PersistentVolumeSource: corev1.PersistentVolumeSource{CSI: &corev1.CSIPersistentVolumeSource{Driver: diskDriver, VolumeHandle: name}},
		},
	})
	c.add(&storagev1.VolumeAttachment{
		ObjectMeta: named("", name), Status: storagev1.VolumeAttachmentStatus{Attached: true},
		Spec: storagev1.VolumeAttachmentSpec{Attacher: diskDriver, NodeName: node.Name, Source: storagev1.VolumeAttachmentSource{PersistentVolumeName: &name}},
	})
}
