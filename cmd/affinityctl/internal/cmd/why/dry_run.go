package why

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file explains a Pending Pod to a user who may not read Nodes. The server can read them, and warns about a Pod
// that no node of its class suits.

// addServerAdvice adds the server's warning to the fixes of each workload that would be referred to an admin.
func (e *explainer) addServerAdvice(report *Report) {
	asked := map[*scan.WorkloadRecord]bool{}
	for n := range report.Items {
		item := &report.Items[n]
		c := &item.Record.Conclusion
		refersToAdmin := item.nodesUnread && slices.ContainsFunc(c.Fixes, func(f fix.Fix) bool { return f.Kind == fix.Inspect })
		// The warning about a violation would only repeat the item's Message.
		if !refersToAdmin || item.pendingPod == "" || item.Message != "" || asked[item.Record] {
			continue
		}

		asked[item.Record] = true
		if warning := e.dryRunCopy(client.ObjectKey{Namespace: item.Object.Namespace, Name: item.pendingPod}); warning != "" {
			text := "change its class or its constraints, as the server's warning about Pod " + item.pendingPod + " explains: " + warning
			follow := fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: text}
			// A fix that lists classes is more specific than the warning.
			at := slices.IndexFunc(c.Fixes, func(f fix.Fix) bool { return f.Kind != fix.ChooseClass })
			c.Fixes = slices.Concat(c.Fixes[:at], []fix.Fix{follow}, c.Fixes[at:])
		}
	}
}

// dryRunCopy sends a copy of a Pod as a dry run, and returns the server's warning about its placement, or "".
// A failure is not reported, because the referral to an admin then remains the right advice.
func (e *explainer) dryRunCopy(key client.ObjectKey) string {
	warning := &podWarning{title: "Pod " + key.String()}
	writer, err := e.inventory.Cluster.DryRunClient(warning)
	stored := &corev1.Pod{}
	if err != nil || writer.Get(e.ctx, key, stored) != nil {
		return ""
	}

	pod := nextpod.WithoutInjection(stored)
	pod.ObjectMeta = metav1.ObjectMeta{
		Namespace: key.Namespace, GenerateName: key.Name + "-",
		Labels: pod.Labels, Annotations: pod.Annotations, OwnerReferences: pod.OwnerReferences,
	}
	for i := range pod.OwnerReferences {
		pod.OwnerReferences[i].BlockOwnerDeletion = nil // it can need a permission that the user lacks
	}

	_ = writer.Create(e.ctx, pod) // the warning arrives even if a full quota then rejects the copy
	return warning.text
}

// podWarning keeps the last warning that starts with the name of a Pod. A warning has no field for its sender, so only
// that name distinguishes it from a preview, and from the warnings of other admission plugins.
type podWarning struct{ title, text string }

func (w *podWarning) HandleWarningHeaderWithContext(_ context.Context, _ int, _, warning string) {
	if strings.HasPrefix(warning, w.title) {
		_, w.text, _ = strings.Cut(warning, ": ")
	}
}
