package scan

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// This file applies a proposal to the input of a scan, so that PredictChange (impact.go) can scan the result.

// changedCluster is the input of the scan after a change.
type changedCluster struct {
	remarks
	evaluator *evaluate.Evaluator
	inventory *inventory.Inventory
}

// remarks is what a report has to say about a proposal, apart from its effect on each object.
type remarks struct {
	rejected    []string           // why the API server would reject a part of it
	caveats     []string           // what the prediction assumes
	notes       []string           // what could not be determined
	rollouts    []inventory.Object // the workloads whose rollout it starts
	redelivered []*lineage.Object  // the releases whose chart gets another class
}

func (r *remarks) add(other remarks) {
	r.rejected = append(r.rejected, other.rejected...)
	r.caveats = append(r.caveats, other.caveats...)
	r.notes = append(r.notes, other.notes...)
	r.rollouts = append(r.rollouts, other.rollouts...)
	r.redelivered = append(r.redelivered, other.redelivered...)
}

// applyProposal modifies the State, and returns a new Evaluator and Inventory for it. A HelmRelease or workload first
// passes through the same webhooks as it would in a cluster.
func (sc *Scanner) applyProposal(ctx context.Context, before *baseline, p proposal) (*changedCluster, error) {
	// 1. Store the classes, Namespaces and Nodes, which the reviews below depend on.
	for _, change := range p.changes {
		if err := sc.storeChange(ctx, change); err != nil {
			return nil, err
		}
	}

	// 2. Store the releases, and get an Evaluator whose owner walks find the written objects.
	evaluator, onReleases, err := writeOwners(ctx, before.evaluator, p.writes)
	if err != nil {
		return nil, err
	}

	// 3. Let the written templates replace the current ones and their Pods.
	replaced, onWorkloads, err := replaceWorkloads(ctx, evaluator, before.inventory, p.writes)
	if err != nil {
		return nil, err
	}

	changed := &changedCluster{remarks: onReleases, evaluator: evaluator, inventory: replaced}
	changed.add(onWorkloads)
	return changed, nil
}

// storeChange stores one change in the State.
func (sc *Scanner) storeChange(ctx context.Context, change Change) error {
	switch {
	case change.Gone: // the change deletes the object
		sc.state.Gone(change.Kind, client.ObjectKeyFromObject(change.Object))
	case change.Kind == state.PersistentVolumeClaim:
		// A new claim may get the default StorageClass, so the classes must be read first.
		_ = sc.loadPlacement(ctx) // the restart stage reports the error
		sc.state.Placement().Expect(change.Object)
	case change.Kind == state.ResourceQuota:
		// A later read would overwrite the change with the stored quota.
		_ = sc.loadPlacement(ctx) // the restart stage reports the error
		return sc.state.Set(change.Kind, change.Object)
	default:
		return sc.state.Set(change.Kind, change.Object)
	}
	return nil
}
