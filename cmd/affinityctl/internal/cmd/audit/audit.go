package audit

import (
	"context"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// Run evaluates the running Pods and their workloads as if they were created now.
func Run(ctx context.Context, src *source.Source, o source.AuditOptions) (*Report, error) {
	const keepPods = false
	in, err := src.LoadForAudit(ctx, o, keepPods)
	if err != nil {
		return nil, err
	}
	report, err := in.Audit(ctx, o)
	if err != nil {
		return nil, err
	}
	return &Report{Report: report, Conclusions: conclusion.List(report.Workloads), mode: o.Mode}, nil
}
