package differential_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file finds out by experiment why Pods are Pending.

// The causes of an outcome.
const (
	byPolicy     = "the policy"
	byConstraint = "a constraint that satisfies the class"
)

// attributeOutcomes sets the cause of each outcome. The policy is the cause if more Pods are Pending
// than before the namespace was governed. Without injection, a workload has to carry the constraints of
// its class, and it had them then too. A copy without them therefore runs in an ungoverned namespace.
func (c *cluster) attributeOutcomes() {
	c.t.Helper()
	control, copies := *c, map[*workload]*workload{}
	control.namespaces = nil
	for _, n := range c.namespaces {
		for _, w := range n.workloads {
			switch w.now.cause = ""; {
			case n.object.Labels[policy.EnforceLabel] == "":
			case w.now.kind == denied || w.now.waiting > w.ungoverned.waiting:
				w.now.cause = byPolicy
			case w.now.kind == pending && n.object.Labels[policy.InjectLabel] == "":
				copied := c.copyWithoutClass(n, w)
				control.namespaces, copies[w] = append(control.namespaces, copied), copied.workloads[0]
			}
		}
	}
	control.runNamespaces()
	for w, copied := range copies {
		if copied.now.waiting < w.now.waiting {
			w.now.cause = byConstraint
		}
	}
}

// isDownInWrongClass reports whether a workload has no running Pod, but a copy of it runs with the constraints
// of some class. Without a class it is Pending too, so only a class with tolerations can help.
func (c *cluster) isDownInWrongClass(n *namespace, w *workload) bool {
	c.t.Helper()
	if w.now.kind != pending || w.now.scheduled > 0 {
		return false
	}
	var classes v1alpha1.AffinityClassList
	objects.Must(c.t, c.api.List(c.t.Context(), &classes))
	control := *c
	control.namespaces = nil
	for i := range classes.Items {
		compiled, err := affinityclass.Compile(&classes.Items[i])
		objects.Must(c.t, err)
		copied := c.copyWorkload(n, w)
		_, spec := templateOf(copied.workloads[0].object)
		pod := &corev1.Pod{Spec: *spec}
		injection, conflict := affinityclass.Inject(pod, compiled)
		if conflict == nil && len(classes.Items[i].Spec.Tolerations) > 0 {
			injection.Apply(pod)
			*spec = pod.Spec
			control.namespaces = append(control.namespaces, copied)
		}
	}
	control.runNamespaces()
	return slices.ContainsFunc(control.workloads(), func(copied *workload) bool { return copied.now.scheduled > 0 })
}

// copyWorkload returns a new namespace with a copy of a workload and its volumes.
func (c *cluster) copyWorkload(n *namespace, w *workload) *namespace {
	c.controls++
	object := w.manifest.DeepCopyObject().(client.Object)
	object.SetNamespace(fmt.Sprint("control", c.controls))
	copied := &namespace{object: &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: object.GetNamespace()}}, workloads: []*workload{{object: object, replicas: w.replicas}}}
	for _, stored := range n.storage {
		if volume, ok := stored.(*corev1.PersistentVolume); ok && workloadName.FindString(volume.Name) == object.GetName() {
			copied.addVolume(volume.Spec.ClaimRef.Name, volume.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions[0].Values[0])
		}
	}
	return copied
}

// copyWithoutClass is like copyWorkload, but the copy lacks the node constraints with which the workload
// satisfies its class.
func (c *cluster) copyWithoutClass(n *namespace, w *workload) *namespace {
	c.t.Helper()
	copied := c.copyWorkload(n, w)
	meta, spec := templateOf(copied.workloads[0].object)
	names := cmp.Or(meta.Annotations[policy.ClassAnnotation], w.object.GetAnnotations()[policy.ClassAnnotation],
		n.object.Annotations[policy.DefaultClassAnnotation], n.object.Annotations[policy.AllowedClassesAnnotation])
	for _, name := range strings.FieldsFunc(names, func(r rune) bool { return r == ',' }) {
		class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}}
		c.refresh(class)
		compiled, err := affinityclass.Compile(class)
		objects.Must(c.t, err)
		if len(compiled.Check(affinityclass.ConstraintsOf(spec))) > 0 {
			continue
		}
		if len(class.Spec.NodeSelectorTerms) > 0 { // generated terms and node affinities select only zones
			delete(spec.NodeSelector, zoneKey)
		}
		for key := range class.Spec.NodeSelector {
			delete(spec.NodeSelector, key)
		}
		if spec.Affinity != nil {
			spec.Affinity.NodeAffinity = nil
		}
	}
	return copied
}

func templateOf(object client.Object) (*metav1.ObjectMeta, *corev1.PodSpec) {
	switch o := object.(type) {
	case *appsv1.Deployment:
		return &o.Spec.Template.ObjectMeta, &o.Spec.Template.Spec
	case *appsv1.StatefulSet:
		return &o.Spec.Template.ObjectMeta, &o.Spec.Template.Spec
	case *appsv1.DaemonSet:
		return &o.Spec.Template.ObjectMeta, &o.Spec.Template.Spec
	case *batchv1.Job:
		return &o.Spec.Template.ObjectMeta, &o.Spec.Template.Spec
	}
	pod := object.(*corev1.Pod)
	return &pod.ObjectMeta, &pod.Spec
}

// hasNewPending reports whether a StatefulSet has a Pending Pod that ran before. The Pods of other
// workloads are interchangeable, so only their number matters.
func (w *workload) hasNewPending(before outcome) bool {
	_, stateful := w.object.(*appsv1.StatefulSet)
	return stateful && slices.ContainsFunc(w.now.names, func(name string) bool { return !slices.Contains(before.names, name) })
}
