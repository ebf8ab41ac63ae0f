package adopt

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// findWaitingPods returns the restored Pods of a namespace that wait for the server to give them their class. It reads
// only Pods, because undoing must work after the CRDs are gone.
func findWaitingPods(ctx context.Context, c client.Reader, namespace string) (waiting []conclusion.Workload, _ error) {
	var pods corev1.PodList
	if err := c.List(ctx, &pods, client.InNamespace(namespace), client.HasLabels{affinityclass.RestoreLabel}); err != nil {
		return nil, fmt.Errorf("list the restored Pods of namespace %s: %w", namespace, err)
	}

	advice := advise.Advice{
		Problem: "the restored Pod waits for the server to give it its class",
		Fixes: []fix.Fix{{Kind: fix.Inspect, Actor: fix.Admin,
			Text: "remove the cause that its Events name; if the server is gone, follow docs/operations/backup.md#release-pods-without-the-server"}},
	}
	for i := range pods.Items {
		if pod := &pods.Items[i]; affinityclass.HasRestoreGate(pod.Labels, pod.Spec.SchedulingGates) {
			waiting = append(waiting, conclusion.Workload{
				Object: inventory.Object{APIVersion: "v1", Kind: "Pod", Namespace: namespace, Name: pod.Name},
				Conclusion: scan.Conclusion{
					Result: diagnose.ResultPending, Severity: diagnose.Problem, Reason: review.RestoreWaits, Observed: true, ByPolicy: true, Advice: advice,
				},
			})
		}
	}
	return waiting, nil
}
