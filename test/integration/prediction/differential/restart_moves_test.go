package differential_test

import (
	"fmt"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file finds the workloads that a change moves. It asks the API server and not affinityctl, so that a move which
// a prediction overlooks still takes the room of an idle workload.

// nextPlacement says where the next Pod of a workload can run, and where it would rather run.
type nextPlacement struct {
	nodes     sets.Set[string]
	preferred []corev1.PreferredSchedulingTerm
	spread    []corev1.TopologySpreadConstraint
}

// nextPlacements returns the placement of each running workload, or nil if its next Pod is rejected.
func (c *cluster) nextPlacements(all []*scenario) map[*restarted]*nextPlacement {
	c.t.Helper()
	var nodes corev1.NodeList
	objects.Must(c.t, c.api.List(c.t.Context(), &nodes))

	placements := map[*restarted]*nextPlacement{}
	for _, w := range workloadsOf(all) {
		if w.idle {
			continue
		}
		pod := c.nextPod(w)
		if pod == nil {
			continue
		}

		placements[w] = &nextPlacement{nodes: matchingNodes(pod, nodes.Items), spread: pod.Spec.TopologySpreadConstraints}
		if affinity := pod.Spec.Affinity; affinity != nil && affinity.NodeAffinity != nil {
			placements[w].preferred = affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
		}
	}
	return placements
}

// nextPod returns the result of a dry run of the Pod that a restart would create, or nil if it is rejected.
func (c *cluster) nextPod(w *restarted) *corev1.Pod {
	c.t.Helper()
	owner := w.object.DeepCopy() // the server edits the template of a DaemonSet when it restarts
	objects.Must(c.t, c.api.Patch(c.t.Context(), owner, mergePatch(fmt.Sprintf(restartPatch, "dry run")), client.DryRunAll))

	template := c.templateOf(owner)
	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	pod.Namespace, pod.GenerateName = owner.GetNamespace(), owner.GetName()+"-"
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(owner, owner.GroupVersionKind())}

	// The Pod is invalid if it mounts a claim template of its StatefulSet.
	err := c.api.Create(c.t.Context(), pod, client.DryRunAll)
	if isDenial(err) || apierrors.IsInvalid(err) {
		return nil
	}
	objects.Must(c.t, err)
	return pod
}

func (c *cluster) templateOf(workload *unstructured.Unstructured) (template corev1.PodTemplateSpec) {
	c.t.Helper()
	content, _, _ := unstructured.NestedMap(workload.Object, "spec", "template")
	objects.Must(c.t, runtime.DefaultUnstructuredConverter.FromUnstructured(content, &template))
	return template
}

// splitMoving divides the running workloads. One moves if its placement or its template has changed, or if it has a
// Pod affinity to one that moves. A workload whose placement is unknown counts as moving.
func (c *cluster) splitMoving(all []*scenario, before map[*restarted]*nextPlacement) (moving, staying []*restarted) {
	c.t.Helper()
	after := c.nextPlacements(all)
	for _, w := range workloadsOf(all) {
		switch {
		case w.idle:
		case after[w] != nil && reflect.DeepEqual(before[w], after[w]) && reflect.DeepEqual(w.template, c.storedTemplate(w)):
			staying = append(staying, w)
		default:
			moving = append(moving, w)
		}
	}

	for i := 0; i < len(moving); i++ { // the list grows
		staying = slices.DeleteFunc(staying, func(w *restarted) bool {
			follows := c.hasAffinityTo(w, moving[i])
			if follows {
				moving = append(moving, w)
			}
			return follows
		})
	}

	for _, w := range staying {
		c.t.Logf("%s does not move, and restarts last", w.key())
	}
	return moving, staying
}

// hasAffinityTo reports whether a required Pod affinity of a workload selects the Pods of another in its namespace.
func (c *cluster) hasAffinityTo(w, target *restarted) bool {
	c.t.Helper()
	affinity := c.templateOf(w.object).Spec.Affinity
	if affinity == nil || affinity.PodAffinity == nil || w.object.GetNamespace() != target.object.GetNamespace() {
		return false
	}

	return slices.ContainsFunc(affinity.PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution, func(term corev1.PodAffinityTerm) bool {
		selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
		objects.Must(c.t, err)
		return selector.Matches(labels.Set(c.templateOf(target.object).Labels))
	})
}
