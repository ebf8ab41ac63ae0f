package check

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Admit mutates a HelmRelease in place as admission would, given the input, and returns its verdict. If
// Tenants could not be read, their restrictions are ignored.
func (in *Input) Admit(ctx context.Context, release *manifest.Document) (review.Verdict, error) {
	known := append(slices.Clone(in.allDocuments()), *release)
	c, _, err := in.newChecker(ctx, known)
	if err != nil {
		return review.Verdict{}, err
	}
	*release = known[len(known)-1]
	req, err := c.releaseRequest(release)
	if err != nil {
		return review.Verdict{}, err
	}
	return evaluateRelease(ctx, c.Able(req.Namespace), req), nil
}

// Judged returns a copy of the input in which the items have become context.
func (in *Input) Judged() Input {
	result := *in
	result.Context, result.Items, result.Class = in.allDocuments(), nil, ""
	return result
}

// Unchecked records why the Pods that the object causes were not checked. The item is then reported as
// Unknown, unless the object itself is denied.
func (i *Item) Unchecked(why string) { i.uncheckedReason = why }

// Add adds results to the report.
func (r *Report) Add(results ...Result) {
	r.Results = append(r.Results, results...)
	for i := range results {
		r.Summary.Count(results[i].Verdict)
	}
}
