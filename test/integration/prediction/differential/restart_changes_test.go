package differential_test

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file generates changes to workloads and to Nodes.

// maintenanceKey is the key of the taint that a change adds.
const maintenanceKey = "example.com/maintenance"

// changeWorkloads moves every workload from the class a to b, which is the default, as a new version of a
// chart would.
func (b *scenarioBuilder) changeWorkloads() {
	for _, object := range b.before {
		if isWorkload(object) && object.GetNamespace() == b.name {
			b.change = append(b.change, b.changeWorkload(object))
		}
	}
	if b.oneIn(2) {
		b.change = append(b.change, b.toUnstructured(&corev1.Service{
			ObjectMeta: metav1.ObjectMeta{Namespace: b.name, Name: "web"}, Spec: corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone},
		}))
	}
}

// changeWorkload edits the old file of a workload, and returns the new one.
func (b *scenarioBuilder) changeWorkload(old *unstructured.Unstructured) *unstructured.Unstructured {
	changed := old.DeepCopy()
	set := func(object *unstructured.Unstructured, value any, path ...string) {
		objects.Must(b.t, unstructured.SetNestedField(object.Object, value, path...))
	}
	replicas, _, _ := unstructured.NestedInt64(old.Object, "spec", "replicas")
	class := []string{"metadata", "annotations", policy.ClassAnnotation}
	if replicas > 0 && b.oneIn(3) {
		class = append([]string{"spec", "template"}, class...)
	}
	set(old, b.name+"-a", class...)
	if b.oneIn(2) { // otherwise apply removes the annotation
		set(changed, b.name+"-b", class...)
	}
	if replicas == 0 {
		return changed
	}

	switch b.IntN(6) {
	case 0, 1, 2: // an autoscaler sets the number
		unstructured.RemoveNestedField(old.Object, "spec", "replicas")
		unstructured.RemoveNestedField(changed.Object, "spec", "replicas")
		b.handEdits = append(b.handEdits, handEdit{old, fmt.Sprintf(`{"spec":{"replicas":%d}}`, replicas)})
	case 3: // apply resets the number to 1
		unstructured.RemoveNestedField(changed.Object, "spec", "replicas")
	}

	podSpec := func(path ...string) []string { return append([]string{"spec", "template", "spec"}, path...) }
	switch b.IntN(6) {
	case 0: // apply keeps a constraint that no node of the new class satisfies
		const term = `{"matchExpressions":[{"key":"` + rackKey + `","operator":"NotIn","values":["b"]}]}`
		const affinity = `{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[` + term + `]}}}`
		b.handEdits = append(b.handEdits, handEdit{old, `{"spec":{"template":{"spec":{"affinity":` + affinity + `}}}}`})
	case 1: // apply removes such a constraint
		set(old, "a", podSpec("nodeSelector", rackKey)...)
	case 2:
		containers, _, _ := unstructured.NestedSlice(changed.Object, podSpec("containers")...)
		containers[0].(map[string]any)["resources"] = map[string]any{"requests": map[string]any{"cpu": pick(b.generator, "100m", "2", "5")}}
		set(changed, containers, podSpec("containers")...)
	}
	return changed
}

// changeNodes gives some or all nodes of the class a a taint. If effect is empty, it takes them out of the
// class instead.
func (b *scenarioBuilder) changeNodes(effect corev1.TaintEffect) {
	selector := labels.Set{scenarioKey: b.name, poolKey: "a"}
	switch b.IntN(5) {
	case 0, 1:
		selector[corev1.LabelHostname] = b.name + "-a0"
	case 2, 3:
		selector[zoneKey] = "z0"
	}
	if effect == corev1.TaintEffectNoExecute { // nothing recreates this Pod
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: b.name, Name: "notebook"}, Spec: b.podSpec()}
		pod.Spec.NodeSelector[corev1.LabelHostname], pod.Spec.Containers[0].Resources.Requests = b.name+"-a0", cpu("0")
		b.add(pod)
	}
	added := corev1.Taint{Key: maintenanceKey, Value: "true", Effect: effect}
	switch {
	case b.oneIn(3):
		for _, spec := range b.nodeSpecs {
			if selector.AsSelector().Matches(labels.Set(spec.Labels)) {
				b.change = append(b.change, b.toUnstructured(changedNode(spec, added)))
			}
		}
	case effect == "":
		b.command = fmt.Sprintf("label nodes -l %s --overwrite %s", selector, poolKey+pick(b.generator, "-", "=b"))
	default:
		b.command = fmt.Sprintf("taint nodes -l %s %s", selector, added.ToString())
	}
}

// changedNode returns a Node with only the field that changes.
func changedNode(spec controlplane.NodeSpec, added corev1.Taint) *corev1.Node {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: spec.Name}}
	if added.Effect == "" {
		node.Labels = map[string]string{poolKey: "b"}
	} else {
		node.Spec.Taints = append(slices.Clone(spec.Taints), added)
	}
	return node
}
