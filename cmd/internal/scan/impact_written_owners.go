package scan

import (
	"cmp"
	"context"

	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
)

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
