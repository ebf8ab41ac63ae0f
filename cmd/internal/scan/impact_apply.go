package scan

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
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
	rejected []string           // why the API server would reject a part of it
	caveats  []string           // what the prediction assumes
	notes    []string           // what could not be determined
	rollouts []inventory.Object // the workloads whose rollout it starts
}

func (r *remarks) add(other remarks) {
	r.rejected = append(r.rejected, other.rejected...)
	r.caveats = append(r.caveats, other.caveats...)
	r.notes = append(r.notes, other.notes...)
	r.rollouts = append(r.rollouts, other.rollouts...)
}

// applyProposal modifies the State, and returns a new Evaluator and Inventory for it. A HelmRelease or workload first
// passes through the same webhooks as it would in a cluster.
func (sc *Scanner) applyProposal(ctx context.Context, before *baseline, p proposal) (*changedCluster, error) {
	// 1. Store the classes, Namespaces and Nodes, which the reviews below depend on.
	for _, change := range p.changes {
		if err := sc.applyChange(ctx, change); err != nil {
			return nil, err
		}
	}

	// 2. Store the releases. The new Evaluator reads the map, so each written object is visible to the review of the next.
	written := writtenOwners{}
	changed := &changedCluster{evaluator: before.evaluator.AfterChange(written.get), inventory: before.inventory}
	for _, w := range p.writes {
		object := w.sent.Object
		if !w.isRelease() {
			written[owners.KeyOf(object)] = w.asSent.Owner
			continue
		}

		onRelease, err := applyRelease(ctx, sc.state, changed.evaluator, w)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", object, err)
		}
		changed.add(onRelease)
		if release, isStored := sc.state.Releases().Release(object.Namespace, object.Name); isStored { // admission may deny a new one
			written[owners.KeyOf(object)] = release
		}
	}

	// 3. Let the written templates replace the current ones and their Pods.
	for _, w := range p.writes {
		if w.isRelease() || !sc.inventory.Kinds.Has(w.sent.Object.GroupKind) { // an unlisted kind counts only as an owner
			continue
		}
		text, mutated, err := sc.mutateWorkload(ctx, changed.evaluator, w)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", w.sent.Object, err)
		}

		belongsToWorkload := func(pod *inventory.Subject) bool {
			return passesThrough(changed.evaluator.Lineage(ctx, pod.Request.Subject()), mutated.Owner)
		}
		hasNewTemplate := startsRollout(w.stored, text)
		if hasNewTemplate && mutated.Status.RollsOut {
			changed.rollouts = append(changed.rollouts, mutated.Object)
		}
		applied := *mutated
		if hasNewTemplate && mutated.Owner.GroupKind == inventory.Deployment {
			applied.RevertsTo = findReplicaSet(ctx, changed.evaluator.Objects(), before.inventory, mutated.Object, text)
		}
		changed.inventory = changed.inventory.WithApplied(applied, hasNewTemplate, belongsToWorkload)
		if changed.inventory.Workloads[mutated.Key()].Mutated {
			const format = "the Pods of %s have constraints that its template lacks; another admission plugin is assumed to add them again"
			changed.caveats = append(changed.caveats, fmt.Sprintf(format, mutated.Owner))
		}
	}
	return changed, nil
}

// applyChange stores one change in the State.
func (sc *Scanner) applyChange(ctx context.Context, change Change) error {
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
