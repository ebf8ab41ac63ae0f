package check

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Admit makes of a HelmRelease what admission would leave of it among the documents of
// the input, and judges it so; where Tenants could not be read, as if they had no say.
func (in *Input) Admit(ctx context.Context, release *manifest.Document) (review.Verdict, error) {
	known := append(slices.Clone(in.known()), *release)
	c, _, err := in.checker(ctx, known)
	if err != nil {
		return review.Verdict{}, err
	}
	*release = known[len(known)-1]
	req, err := releaseRequest(release)
	if err != nil {
		return review.Verdict{}, err
	}
	return c.Able(req.Namespace).Release(ctx, req), nil
}

// Judged is the input once its items are judged: they are known, as all else is.
func (in *Input) Judged() Input {
	judged := *in
	judged.Context, judged.Items, judged.Class = in.known(), nil, ""
	return judged
}

// Unchecked says of an object that its Pods are made elsewhere, and why they were not
// looked at: it counts as unknown, unless it is refused by itself.
func (i *Item) Unchecked(why string) { i.elsewhere = why }

// Add adds results to the report.
func (r *Report) Add(results ...Result) {
	r.Results = append(r.Results, results...)
	for i := range results {
		r.Summary.Count(results[i].Verdict)
	}
}
