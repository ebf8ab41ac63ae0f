package scan

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
)

// DaemonSetNodes returns the names of the nodes for which the controller of a DaemonSet creates a Pod. The result is
// incomplete if ctx is cancelled.
func DaemonSetNodes(ctx context.Context, set *appsv1.DaemonSet, nodes []*corev1.Node) sets.Set[string] {
	pod := &corev1.Pod{Spec: *set.Spec.Template.Spec.DeepCopy()}
	podmodel.MakeDaemonPod(&pod.Spec, "")

	names := sets.New[string]()
	for _, node := range constraints.DaemonNodes(ctx, pod, nodes) {
		names.Insert(node.Name)
	}
	return names
}
