package check

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file warns about labels and annotations that have no effect, because they are misspelled or misplaced.

// KeyWarnings returns the warnings about the keys of an object, without those of its Pod templates.
func KeyWarnings(object *lineage.Object) []string {
	return output.MapSlice(review.KeyMistakes(object), review.Mistake.Warning)
}

// DocumentKeyWarnings returns the warnings about the keys of a document and of its Pod templates.
func DocumentKeyWarnings(ctx context.Context, evaluator *evaluate.Evaluator, d *manifest.Document) (warnings []string) {
	requests, _ := evaluator.Kinds.Requests(d) // the caller reports an invalid template when it evaluates the document
	if len(requests) == 0 {
		return KeyWarnings(d.Object)
	}

	// The verdict on a template also covers the keys of its top-level owner, such as the Deployment that has the
	// template, so calling KeyWarnings too would repeat those warnings.
	for _, request := range requests {
		verdict := evaluator.Verdict(ctx, request)
		warnings = append(warnings, podKeyWarnings(inventory.ObjectOf(d), &verdict)...)
	}
	return warnings
}

// podKeyWarnings returns the warnings about the keys of a Pod or Pod template, and of its top-level owners.
func podKeyWarnings(object inventory.Object, verdict *review.Verdict) []string {
	title := objectTitle(&Result{Object: object})
	return output.MapSlice(verdict.Facts.Ignored, func(text string) string { return title + ": " + text })
}
