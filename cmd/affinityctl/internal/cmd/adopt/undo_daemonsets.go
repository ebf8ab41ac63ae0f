package adopt

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file finds the DaemonSets that keep their Pods only while the server injects them.
//
// Kubernetes replaces a list of tolerations as a whole. If a manifest sets that list, each apply removes the injected
// tolerations from the template, and the server puts them back. The scan does not see this, because it predicts a
// restart, which keeps the stored template.

// findPodLosses returns the DaemonSets of a namespace that would lose running Pods at their next apply without injection.
func findPodLosses(ctx context.Context, c client.Reader, namespace string) (losses []conclusion.Workload, _ error) {
	var daemonSets appsv1.DaemonSetList
	if err := c.List(ctx, &daemonSets, client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list the DaemonSets of namespace %s: %w", namespace, err)
	}

	for i := range daemonSets.Items {
		daemonSet := &daemonSets.Items[i]
		record := affinityclass.RecordedInjection(daemonSet.Spec.Template.Annotations)
		if record == nil || len(record.Tolerations) == 0 {
			continue
		}
		authored := &corev1.Pod{Spec: daemonSet.Spec.Template.Spec}
		record.Revert(authored)
		own := authored.Spec.Tolerations
		if len(own) == 0 && !clearsTolerations(daemonSet) {
			continue
		}

		nodes, err := listNodesOf(ctx, c, daemonSet)
		if err != nil {
			return nil, fmt.Errorf("find the nodes of DaemonSet %s/%s: %w", namespace, daemonSet.Name, err)
		}

		lostNodes, needed := sets.New[string](), sets.New[string]()
		for _, node := range nodes {
			for _, taint := range node.Spec.Taints {
				blocks := taint.Effect != corev1.TaintEffectPreferNoSchedule && !taints.IsTransient(taint.Key)
				if blocks && taints.IsTolerated(&taint, record.Tolerations...) && !taints.IsTolerated(&taint, own...) {
					lostNodes.Insert(node.Name)
					needed.Insert(formatToleration(taint, record.Tolerations))
				}
			}
		}
		if lostNodes.Len() > 0 {
			losses = append(losses, describePodLoss(daemonSet, lostNodes.Len(), sets.List(needed)))
		}
	}
	return losses, nil
}

// clearsTolerations reports whether the next write of a DaemonSet without tolerations of its own would empty the list.
// Charts often render "tolerations: []", and operators usually write the whole template.
func clearsTolerations(daemonSet *appsv1.DaemonSet) bool {
	appliesTolerations := func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Operation == metav1.ManagedFieldsOperationApply && entry.FieldsV1 != nil &&
			hasField(entry.FieldsV1.GetRawBytes(), "f:spec", "f:template", "f:spec", "f:tolerations")
	}
	lastApplied := []byte(daemonSet.Annotations[corev1.LastAppliedConfigAnnotation])

	return metav1.GetControllerOf(daemonSet) != nil ||
		slices.ContainsFunc(daemonSet.ManagedFields, appliesTolerations) ||
		hasField(lastApplied, "spec", "template", "spec", "tolerations")
}

// hasField reports whether a JSON object has a field, even one that is null.
func hasField(document []byte, path ...string) bool {
	var object map[string]any
	if json.Unmarshal(document, &object) != nil {
		return false
	}
	_, found, _ := unstructured.NestedFieldNoCopy(object, path...)
	return found
}

// listNodesOf returns the nodes on which a DaemonSet has Pods.
func listNodesOf(ctx context.Context, c client.Reader, daemonSet *appsv1.DaemonSet) ([]corev1.Node, error) {
	var pods corev1.PodList
	if err := c.List(ctx, &pods, client.InNamespace(daemonSet.Namespace)); err != nil {
		return nil, err
	}
	names := sets.New[string]()
	for i := range pods.Items {
		if pod := &pods.Items[i]; metav1.IsControlledBy(pod, daemonSet) {
			names.Insert(pod.Spec.NodeName)
		}
	}

	var nodes corev1.NodeList
	if err := c.List(ctx, &nodes); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(nodes.Items, func(node corev1.Node) bool { return !names.Has(node.Name) }), nil
}

// formatToleration returns the YAML of a toleration for one taint, spelled differently from the injected ones. With
// Helm or server-side apply, an exact copy would leave the template and its record unchanged, so the check would keep
// failing. The operator Equal is the default, which gives two spellings.
func formatToleration(taint corev1.Taint, injected []corev1.Toleration) string {
	fields := []string{fmt.Sprintf("key: %q", taint.Key)}
	short := corev1.Toleration{Key: taint.Key, Value: taint.Value, Effect: taint.Effect}
	if slices.Contains(injected, short) {
		fields = append(fields, "operator: Equal")
	}
	if taint.Value != "" {
		fields = append(fields, fmt.Sprintf("value: %q", taint.Value))
	}
	return fmt.Sprintf("{%s, effect: %s}", strings.Join(fields, ", "), taint.Effect)
}

func describePodLoss(daemonSet *appsv1.DaemonSet, nodes int, tolerations []string) conclusion.Workload {
	cause := "its manifest sets tolerations, so the next apply removes those of its class"
	place := "its manifest, and apply it"
	if owner := metav1.GetControllerOf(daemonSet); owner != nil {
		cause = "the next update by its operator can remove the tolerations of its class"
		place = owner.Kind + " " + owner.Name
	}

	advice := audit.Advice{
		Problem: fmt.Sprintf("%s, and it then loses its Pods on %s", cause, output.Plural(nodes, "tainted node")),
		// The fix has no command or patch, because the next apply would undo a change that is made only in the cluster.
		Fixes: []fix.Fix{{
			Kind:   fix.AddToleration,
			Actor:  fix.User,
			Text:   fmt.Sprintf("add exactly %s to the tolerations in %s; that starts a rollout", strings.Join(tolerations, ", "), place),
			Object: fix.Object{Group: appsv1.GroupName, Kind: "DaemonSet", Namespace: daemonSet.Namespace, Name: daemonSet.Name},
			Field:  "spec.template.spec.tolerations",
		}},
	}
	return conclusion.Workload{
		Object:     audit.Object{APIVersion: "apps/v1", Kind: "DaemonSet", Namespace: daemonSet.Namespace, Name: daemonSet.Name},
		Conclusion: audit.Conclusion{Result: audit.ResultMismatched, Severity: audit.SeverityProblem, ByPolicy: true, Advice: advice},
	}
}
