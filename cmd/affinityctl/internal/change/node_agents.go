package change

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
)

// WriterCaveats names the node agents among the documents whose nodes depend on who applies them.
func WriterCaveats(ctx context.Context, evaluator *evaluate.Evaluator, documents ...*manifest.Document) (caveats []string) {
	for _, d := range documents {
		requests, _ := evaluator.Kinds.Requests(d) // the caller reports an invalid template when it evaluates the document
		for _, request := range requests {
			if evaluator.DependsOnWriter(ctx, request) && !staysNodeAgent(ctx, evaluator, d) {
				caveats = append(caveats, conclusion.Name(inventory.ObjectOf(d))+": "+evaluate.WriterCaveat)
			}
		}
	}
	return caveats
}

// staysNodeAgent reports whether a document edits a stored node agent, which anyone may do.
func staysNodeAgent(ctx context.Context, evaluator *evaluate.Evaluator, d *manifest.Document) bool {
	stored, _ := evaluator.Objects().Get(ctx, d.Object.GroupKind, d.Object.Namespace, d.Object.Name) // an unread one keeps the caveat
	if stored == nil || evaluator.State.Policy().ChecksEditsOfNodeAgents(d.Object.Namespace) {
		return false
	}
	requests, _ := evaluator.Kinds.Requests(stored) // an invalid template is no node agent
	return slices.ContainsFunc(requests, podrequest.IsNodeAgent)
}
