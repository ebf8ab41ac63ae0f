package status

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// addUncheckedNodeAgents lists, for a server of 0.16.0, the node agents whose nodes depend on their writer after the
// upgrade. The cluster does not show who writes them. Delete this in the release after 0.17.0.
func addUncheckedNodeAgents(ctx context.Context, c *Check, evaluator *evaluate.Evaluator, scanned *scan.Scan) {
	dependsOnWriter := func(result *scan.ObjectResult) bool {
		request, _ := result.Review()
		return evaluator.DependsOnWriter(ctx, request)
	}
	for _, workload := range scanned.Workloads {
		if !slices.ContainsFunc(workload.Results, dependsOnWriter) {
			continue
		}
		f := advisedFinding(Note, reasonNodeAgentWriter, conclusion.Name(workload.Object)+" ", advise.Advice{
			Problem: "is a node agent; after the upgrade, it loses the nodes that its namespace may not use if a user without cluster-wide permissions changes its Pod spec",
			Fixes: []review.Fix{{
				Kind: fix.Inspect, Actor: fix.Admin,
				Text: "check who writes it; see docs/reference/rules.md#who-may-write-a-node-agent",
			}},
		})
		f.Object = &workload.Object
		c.add(f)
	}
}
