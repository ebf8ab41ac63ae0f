package change

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// WriterCaveats names the node agents among the documents whose nodes depend on who applies them.
func WriterCaveats(ctx context.Context, evaluator *evaluate.Evaluator, documents ...*manifest.Document) (caveats []string) {
	for _, d := range documents {
		requests, _ := evaluator.Kinds.Requests(d) // the caller reports an invalid template when it evaluates the document
		for _, request := range requests {
			if evaluator.DependsOnWriter(ctx, request) {
				caveats = append(caveats, conclusion.Name(inventory.ObjectOf(d))+": "+evaluate.WriterCaveat)
			}
		}
	}
	return caveats
}
