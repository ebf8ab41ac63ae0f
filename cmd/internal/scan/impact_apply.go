package scan

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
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

// mutateWorkload returns a written workload after the mutating webhook, which
// injects the class of some DaemonSets and Jobs. It returns both its JSON and its compact form.
func (sc *Scanner) mutateWorkload(ctx context.Context, evaluator *evaluate.Evaluator, w write) ([]byte, *inventory.Controller, error) {
	object := w.sent.Object
	_, governed := evaluator.ModeOf(object.Namespace)
	isBuiltIn := workload.Path(object.GroupKind) != ""
	if !governed || !isBuiltIn {
		return w.sent.JSON, w.asSent, nil // the webhook does not mutate it
	}

	var old []byte
	if w.stored != nil {
		old = w.stored.JSON
	}
	reviewer := evaluator.ReviewerFor(object.Namespace)
	mutation, err := reviewer.MutateTemplate(ctx, object.Namespace, object.Group, w.sent.JSON, old, evaluator.Options.Now)
	if err != nil || len(mutation.Patch) == 0 {
		return w.sent.JSON, w.asSent, err
	}

	mutated := *w.sent
	mutated.JSON, err = podrequest.Patched(mutated.JSON, mutation.Patch)
	if err != nil {
		return nil, nil, err
	}
	t := sc.inventory.Kinds.Reduce(&mutated)
	return mutated.JSON, t, t.Err
}

// startsRollout reports whether writing a Deployment, StatefulSet or DaemonSet changes its template. stored may be nil.
func startsRollout(stored *manifest.Document, written []byte) bool {
	if stored == nil {
		return false
	}
	kind := stored.Object.GroupKind
	if kind != inventory.Deployment && kind != inventory.StatefulSet && kind != inventory.DaemonSet {
		return false
	}

	before, _, beforeErr := workload.Find(kind, stored.JSON)
	after, _, afterErr := workload.Find(kind, written)
	return beforeErr == nil && afterErr == nil && !podmodel.SameTemplate(after.JSON, before.JSON)
}

// findReplicaSet returns the ReplicaSet that has both running Pods and the written template of a Deployment, or nil. The
// controller scales that one up instead of creating another. If it cannot be read, all Pods count as replaced.
func findReplicaSet(ctx context.Context, objects inventory.Objects, in *inventory.Inventory, deployment inventory.Object, written []byte) *inventory.Controller {
	applied, _, err := workload.Find(inventory.Deployment, written)
	if err != nil {
		return nil
	}

	compared := sets.New[*inventory.Controller]()
	for _, pod := range in.PodsOf(deployment) {
		replicaSet := in.ControllersOf(pod)[0]
		if !pod.IsScheduled() || compared.Has(replicaSet) || in.HasStoredTemplate(pod, in.Workloads[inventory.KeyOf(deployment)]) {
			continue
		}
		compared.Insert(replicaSet)

		stored, err := objects.Get(ctx, inventory.ReplicaSet, deployment.Namespace, replicaSet.Object.Name)
		if err != nil || stored == nil {
			continue
		}
		if template, _, err := workload.Find(inventory.ReplicaSet, stored.JSON); err == nil && podmodel.SameTemplate(applied.JSON, template.JSON) {
			return replicaSet
		}
	}
	return nil
}

// passesThrough reports whether an owner walk includes an object.
func passesThrough(outcome lineage.Outcome, object *lineage.Object) bool {
	chain := lineage.Chain(outcome)
	if ambiguous, ok := outcome.(lineage.Ambiguous); ok {
		for _, branch := range ambiguous.Branches[1:] { // lineage.Chain has returned the first branch
			chain = slices.Concat(chain, branch.Chain)
		}
	}
	return slices.ContainsFunc(chain, func(hop lineage.Hop) bool {
		return hop.Object != nil && owners.KeyOf(hop.Object) == owners.KeyOf(object)
	})
}

// writtenOwners has the releases and workloads of a proposal, as owner walks see them afterwards.
type writtenOwners map[owners.Key]*lineage.Object

// get returns the written version of an owner, and passes other reads through.
func (o writtenOwners) get(ctx context.Context, ref lineage.Ref, next lineage.Getter) (*lineage.Object, error) {
	// A ref identifies its object either by name, or by the labels of a Cozystack application.
	isByName := ref.Application == lineage.Application{}
	key := owners.Key{GroupKind: ref.GroupKind, Namespace: ref.Namespace, Name: ref.Name}
	if written := o[key]; written != nil && isByName {
		return written, nil
	}

	// Application labels do not give the release's name, so only the stored release shows which one is meant.
	stored, err := next.Get(ctx, ref)
	if err != nil {
		return stored, err
	}
	return cmp.Or(o[owners.KeyOf(stored)], stored), nil
}
