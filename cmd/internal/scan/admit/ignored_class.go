package admit

import (
	"context"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/webhook/review"
)

// findIgnoredClass returns the first class of a workload that the server ignores, or nil. The server ignores a class
// that is named on an owner which it may not read, or on any owner above that one.
func findIgnoredClass(ctx context.Context, e *evaluate.Evaluator, w *Workload) *evaluate.IgnoredClass {
	// A verdict with another reason does not name the forbidden owner, so also test the kind of the workload itself.
	isUnreadable := w.Kind.Group != "" && e.Options.CheckOwnerKind != nil && e.Options.CheckOwnerKind(w.Kind) != nil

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
