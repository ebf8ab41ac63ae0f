package soak_test

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

const (
	generationLabel = "example.com/generation"
	podsPerWorkload = 2
)

// workloadSpec describes a Deployment or StatefulSet, whose Pods the real controller creates.
type workloadSpec struct {
	podCase
	namespace  string // empty for the namespace that is created with the workload
	class      string // named on the workload, so that the server must read the owners of a Pod
	changes    []podChange
	isStateful bool
}

var workloadSpecs = []workloadSpec{
	{podCase: valid("deployment-in-new-namespace", general)},
	{podCase: valid("deployment-with-class", dc2), namespace: plainNamespace, class: dc2},
	{podCase: valid("statefulset-in-restricted-namespace", dc1), namespace: restrictedNamespace, isStateful: true},
	{podCase: invalid("deployment-with-misspelled-class"), namespace: plainNamespace, class: "cd2"},
	{podCase: invalid("deployment-outside-allowed-classes"), namespace: restrictedNamespace, changes: []podChange{selecting(dc2)}},
	{podCase: invalid("statefulset-on-reserved-nodes"), changes: []podChange{selecting(gpu), tolerating}, isStateful: true},
}

func (w workloadSpec) template() (*metav1.LabelSelector, corev1.PodTemplateSpec) {
	pod := w.newPod("", w.changes...)
	// The selector shares the map, so a label that is added to the template is also selected.
	return &metav1.LabelSelector{MatchLabels: pod.Labels}, corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: pod.Labels}, Spec: pod.Spec}
}

func (w workloadSpec) object(generation string) client.Object {
	meta := metav1.ObjectMeta{Namespace: cmp.Or(w.namespace, generation), Name: w.name + "-" + generation}
	if w.class != "" {
		meta.Annotations = map[string]string{policy.ClassAnnotation: w.class}
	}
	selector, template := w.template()
	template.Labels[generationLabel] = generation

	replicas := new(int32(podsPerWorkload))
	if w.isStateful {
		return &appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{
			Replicas: replicas, Selector: selector, Template: template,
			PodManagementPolicy: appsv1.ParallelPodManagement, // No kubelet makes a Pod ready.
		}}
	}
	return &appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{Replicas: replicas, Selector: selector, Template: template}}
}

// workloads manages generations of workloadSpecs. A generation has a namespace of the same name. It is created during
// one fault, loses its Pods during the next, and is deleted after that.
type workloads struct {
	*cluster
	results     *results
	generations []string // the existing ones, oldest first
	created     int
	newest      atomic.Pointer[string]
}

// newestNamespace is safe for concurrent use.
func (w *workloads) newestNamespace() string { return *w.newest.Load() }

// addGeneration makes the controllers create Pods: it deletes those of the existing workloads, and adds a generation.
func (w *workloads) addGeneration(t *testing.T) {
	t.Helper()
	for _, pod := range w.listPods(t) {
		w.delete(t, &pod)
	}

	w.created++
	generation := fmt.Sprint("g", w.created)
	w.create(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: generation}})
	w.newest.Store(&generation)
	for _, spec := range workloadSpecs {
		w.create(t, spec.object(generation))
	}
	w.generations = append(w.generations, generation)
}

// listPods returns the Pods of the existing generations, and checks them. Only the test deletes a Pod, and it lists them
// first, so no admitted Pod goes unchecked.
//
// It leaves out the deleted generations. A ReplicaSet can create a Pod after its Deployment is gone, and standard mode
// admits a Pod with a missing owner.
func (w *workloads) listPods(t *testing.T) []corev1.Pod {
	t.Helper()
	var pods corev1.PodList
	harness.Eventually(t, func() error { return w.Client.List(t.Context(), &pods, client.HasLabels{generationLabel}) })
	existing := slices.DeleteFunc(pods.Items, func(pod corev1.Pod) bool { return !slices.Contains(w.generations, pod.Labels[generationLabel]) })

	for _, pod := range existing {
		for _, spec := range workloadSpecs {
			if spec.name == pod.Labels[caseLabel] {
				w.results.checkStored(spec.podCase, &pod)
			}
		}
	}
	return existing
}

// waitUntilComplete waits until each valid workload has all its Pods.
func (w *workloads) waitUntilComplete(t *testing.T) {
	t.Helper()
	harness.Eventually(t, func() error {
		type key struct{ name, generation string }
		counts := map[key]int{}
		for _, pod := range w.listPods(t) {
			counts[key{pod.Labels[caseLabel], pod.Labels[generationLabel]}]++
		}

		for _, generation := range w.generations {
			for _, spec := range workloadSpecs {
				if n := counts[key{spec.name, generation}]; spec.isValid() && n < podsPerWorkload {
					return fmt.Errorf("the workload %s-%s has %d of %d Pods", spec.name, generation, n, podsPerWorkload)
				}
			}
		}
		return nil
	})
}

// deleteOldGenerations deletes all but the newest generation.
func (w *workloads) deleteOldGenerations(t *testing.T) {
	t.Helper()
	for ; len(w.generations) > 1; w.generations = w.generations[1:] {
		for _, spec := range workloadSpecs {
			w.delete(t, spec.object(w.generations[0]))
		}
		w.delete(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: w.generations[0]}})
	}
}
