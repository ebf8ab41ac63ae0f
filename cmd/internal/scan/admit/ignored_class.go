package admit

import (
	"context"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/webhook/review"
)

// findIgnoredClass returns the first class that is named for a Pod or template of a workload, on an owner that the
// server may not read or above it.
func findIgnoredClass(ctx context.Context, e *evaluate.Evaluator, w *Workload) *evaluate.IgnoredClass {
	// A verdict can have another reason than the owner. An unreadable controller is then the workload itself.
	isUnreadable := w.Kind.Group != "" && e.Options.Refusal != nil && e.Options.Refusal(w.Kind) != nil

	var previous *review.Request // similar Pods share a request
	for _, it := range w.Items {
		hasUnreadableOwner := isUnreadable || it.ForbiddenOwner() != ""
		if !it.Governed || !hasUnreadableOwner || it.Review.Evaluated == previous {
			continue
		}

		previous = it.Review.Evaluated
		if ignored := e.FindIgnoredClass(ctx, it.Review.Evaluated, it.Review.Verdict); ignored != nil {
			return ignored
		}
	}
	return nil
}
