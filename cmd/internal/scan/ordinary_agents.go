package scan

import (
	"cmp"
	"context"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// OrdinaryAgent is a DaemonSet with host access that misses reserved nodes, because it is annotated as no node agent. That
// may be intended, so it is no finding of a scan. But nothing else shows the loss, because no Pod is Pending.
type OrdinaryAgent struct {
	Object  inventory.Object
	Related []inventory.Object // the DaemonSet itself, its owners and its Pods
	Advice  advise.Advice
}

// OrdinaryAgents returns such DaemonSets among the added workloads, sorted by name. It includes those of operators.
func (sc *Scanner) OrdinaryAgents(ctx context.Context, evaluator *evaluate.Evaluator) (found []OrdinaryAgent) {
	for _, t := range sc.inventory.Workloads {
		classes := admit.ClassesMissedAsOrdinary(ctx, evaluator, t)
		if len(classes) == 0 {
			continue
		}

		agent := OrdinaryAgent{Object: t.Object, Related: []inventory.Object{t.Object}, Advice: advise.OfOrdinaryAgent(classes)}
		for _, owner := range t.Owner.Owners {
			agent.Related = append(agent.Related, inventory.Object{APIVersion: owner.APIVersion, Kind: owner.Kind, Namespace: t.Object.Namespace, Name: owner.Name})
		}
		for _, pod := range sc.inventory.PodsOf(t.Object) {
			agent.Related = append(agent.Related, pod.Object)
		}
		found = append(found, agent)
	}

	slices.SortFunc(found, func(a, b OrdinaryAgent) int {
		return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	return found
}
