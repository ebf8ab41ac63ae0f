package status

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file reports the other admission webhooks that the server needs in order to start. It repeats the variables
// servesWebhook, mayReachReservedNodes and essential of the chart's policy wait-for-server.

// checkNeededWebhooks reports the namespaces of those webhooks, and fills r.NeededNamespaces. It warns if the Pods of one
// would wait for the server all the same.
func (r *Report) checkNeededWebhooks(ctx context.Context, reader client.Reader, serverNamespace string, published []*v1alpha1.NamespaceAffinity) Check {
	var findings []Finding
	for _, view := range published {
		r.NeededNamespaces = append(r.NeededNamespaces, view.Namespace)

		var pods corev1.PodList
		if err := reader.List(ctx, &pods, client.InNamespace(view.Namespace)); err != nil {
			return outageUnread("the Pods in "+view.Namespace, err)
		}
		for _, service := range view.Status.Outage.NeededByServer {
			if cause := whyWebhookWaits(&view.Status, service, pods.Items); cause != "" {
				findings = append(findings, Finding{
					Result: Warning, Reason: "WebhookDeadlock",
					Message: fmt.Sprintf("if all Pods were lost, the server and the webhook of Service %s/%s would wait for each other, because %s", view.Namespace, service.Name, cause),
					Fix:     "exclude namespace " + serverNamespace + " in the namespaceSelector of each other webhook that fails closed for Pods",
				})
			}
		}
	}

	names := output.JoinShort(r.NeededNamespaces)
	c := newCheck(outageCheck, OK, "the server needs a webhook in %s, whose Pods could start without their class", names)
	c.effects = []string{"the webhooks that it needs in " + names + " get no class"}
	for _, finding := range findings {
		c.add(finding)
	}
	return c
}

// whyWebhookWaits returns why a Pod behind a Service would be rejected during an outage, or "" if none would.
func whyWebhookWaits(status *v1alpha1.NamespaceAffinityStatus, service v1alpha1.NeededService, pods []corev1.Pod) string {
	for i := range pods {
		pod := &pods[i]
		if !isPartOf(service, pod) || isEssential(pod) {
			continue
		}

		if status.Restricted && status.Mode == string(policy.Standard) {
			return "its namespace allows only some classes"
		}
		for _, reserved := range status.Outage.ReservedTaints {
			taint := reserved.Key + "=" + reserved.Value + ":" + reserved.Effect
			if slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool { return toleratesListedTaint(t, taint) }) {
				return "Pod " + pod.Name + " tolerates the taint " + reserved.Key + " of reserved nodes"
			}
		}
	}
	return ""
}

func isPartOf(service v1alpha1.NeededService, pod *corev1.Pod) bool {
	sharesLabel := len(service.PodLabels) == 0
	for key, value := range service.PodLabels {
		own, has := pod.Labels[key]
		sharesLabel = sharesLabel || (has && own == value)
	}
	return sharesLabel && isOwnedBy(pod, "ReplicaSet", "StatefulSet", "DaemonSet")
}

// isEssential reports whether a Pod starts during any outage.
func isEssential(pod *corev1.Pod) bool {
	isCritical := slices.Contains([]string{"system-cluster-critical", "system-node-critical"}, pod.Spec.PriorityClassName)
	isNodeAgent := isOwnedBy(pod, "DaemonSet") && affinityclass.IsHostPod(&pod.Spec)
	return pod.Spec.HostNetwork || isCritical || isNodeAgent
}

func isOwnedBy(pod *corev1.Pod, kinds ...string) bool {
	return slices.ContainsFunc(pod.OwnerReferences, func(owner metav1.OwnerReference) bool { return slices.Contains(kinds, owner.Kind) })
}
