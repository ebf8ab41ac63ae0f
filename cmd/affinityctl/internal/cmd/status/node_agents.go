package status

import (
	"context"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// addOrdinaryAgents adds a note for each DaemonSet that misses reserved nodes, because it is annotated as no node agent. The
// note has no Workload, so that the text prints it beside any other finding about the DaemonSet.
func (r *Report) addOrdinaryAgents(ctx context.Context, c *Check, in *source.Inventory) {
	for _, agent := range in.OrdinaryAgents(ctx, in.Evaluator) {
		if r.coversAllNamespaces() || agent.Object.Namespace == r.Namespace {
			f := advisedFinding(Note, reasonNoNodeAgent, conclusion.Name(agent.Object)+" ", agent.Advice)
			f.Object = &agent.Object
			c.add(f)
		}
	}
}
