package scan

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/lineage"
)

// replaceWorkloads returns the Inventory in which the written workloads replace the stored ones. The Pods of a workload
// whose template changes are replaced too.
func replaceWorkloads(ctx context.Context, evaluator *evaluate.Evaluator, stored *inventory.Inventory, writes []write) (*inventory.Inventory, remarks, error) {
	in := stored
	var all remarks
	for _, w := range writes {
		if w.isRelease() || !in.Kinds.Has(w.sent.Object.GroupKind) { // an unlisted kind counts only as an owner
			continue
		}
		text, mutated, err := mutateWorkload(ctx, evaluator, in.Kinds, w)
		if err != nil {
			return nil, remarks{}, fmt.Errorf("%s: %w", w.sent.Object, err)
		}

		next := *mutated
		hasNewTemplate := startsRollout(w.stored, text)
		if hasNewTemplate && next.Status.RollsOut {
			all.rollouts = append(all.rollouts, next.Object)
		}
		if hasNewTemplate && next.Owner.GroupKind == inventory.Deployment {
			next.RevertsTo = findReplicaSet(ctx, evaluator.Objects(), stored, next.Object, text)
		}

		belongsToWorkload := func(pod *inventory.Subject) bool {
			return passesThrough(evaluator.Lineage(ctx, pod.Request.Subject()), next.Owner)
		}
		in = in.WithApplied(next, hasNewTemplate, belongsToWorkload)
		if in.Workloads[next.Key()].Mutated {
			const format = "the Pods of %s have constraints that its template lacks; another admission plugin is assumed to add them again"
			all.caveats = append(all.caveats, fmt.Sprintf(format, next.Owner))
		}
	}
	return in, all, nil
}

// mutateWorkload returns a written workload after the mutating webhook, which
// injects the class of some DaemonSets and Jobs. It returns both its JSON and its compact form.
func mutateWorkload(ctx context.Context, evaluator *evaluate.Evaluator, kinds inventory.Kinds, w write) ([]byte, *inventory.Controller, error) {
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
	t := kinds.Reduce(&mutated)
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
	wanted, _, err := workload.Find(inventory.Deployment, written)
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
		if template, _, err := workload.Find(inventory.ReplicaSet, stored.JSON); err == nil && podmodel.SameTemplate(wanted.JSON, template.JSON) {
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
