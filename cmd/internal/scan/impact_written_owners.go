package scan

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
)

// writeOwners stores the written releases in the State. It returns an Evaluator that finds those releases, and the written
// workloads, when it walks the owners of a Pod.
func writeOwners(ctx context.Context, before *evaluate.Evaluator, writes []write) (*evaluate.Evaluator, remarks, error) {
	// The Evaluator reads the map as it grows, so each written object is visible to the review of the next.
	written := writtenOwners{}
	evaluator := before.AfterChange(written.get)

	var all remarks
	for _, w := range writes {
		object := w.sent.Object
		if !w.isRelease() {
			written[owners.KeyOf(object)] = w.asSent.Owner
			continue
		}

		onRelease, err := storeRelease(ctx, evaluator, w)
		if err != nil {
			return nil, remarks{}, fmt.Errorf("%s: %w", object, err)
		}
		all.add(onRelease)
		if release, isStored := evaluator.State.Releases().Release(object.Namespace, object.Name); isStored { // admission may deny a new one
			written[owners.KeyOf(object)] = release
		}
	}
	return evaluator, all, nil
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
