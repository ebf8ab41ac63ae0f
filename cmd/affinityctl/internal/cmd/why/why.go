package why

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file runs "affinityctl why", which explains why a Pod or workload is admitted or denied.

// Options select what to explain.
type Options struct {
	Object  string      // KIND/NAME in the cluster; if empty, the files of the source are evaluated
	Strict  bool        // treat unknown and duplicate fields as errors
	Creator string      // the user who creates the Pods, for AffinityExemptions
	Mode    policy.Mode // evaluate as if the namespace had this mode; optional
}

// Run explains the server's verdict on an object of the cluster, or on files as if they were
// created in the cluster now.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	e, err := o.newExplainer(ctx, src)
	if err != nil {
		return nil, err
	}
	report := &Report{Items: []Item{}}
	if o.Object != "" {
		err = e.explainObject(report, o.Object)
	} else {
		err = e.explainFiles(report, src, o.Strict)
	}
	if err != nil {
		return nil, err
	}
	return report, nil
}
