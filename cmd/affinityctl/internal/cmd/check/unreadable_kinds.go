package check

import (
	"context"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// newOwnerPredictor returns the value for check.Input.ReadableOwners.
func (in *inputs) newOwnerPredictor(ctx context.Context, src *source.Source, live bool) (*check.KindPredictor, error) {
	predictor := &check.KindPredictor{Settings: src.Settings, Scope: src.Rules.Scope, Input: &in.Kinds.Owners}

	// Without a cluster, an object counts as stored if --classes has a copy of it.
	if !live {
		stored := map[check.Key]*lineage.Object{}
		for _, d := range in.Given {
			stored[check.KeyOf(d.Object)] = d.Object
			if d.Defaulted { // an export has no namespace only for a cluster-scoped object
				stored[check.Key{GroupKind: d.Object.GroupKind, Name: d.Object.Name}] = d.Object
			}
		}
		predictor.Stored = func(_ context.Context, object *lineage.Object) (*lineage.Object, error) {
			return stored[check.KeyOf(object)], nil
		}
		return predictor, nil
	}

	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	predictor.Mapper, predictor.CheckOwnerKind = cluster.Mapper, cluster.OwnerKindChecker(ctx)
	predictor.Stored = func(ctx context.Context, object *lineage.Object) (*lineage.Object, error) {
		stored, err := cluster.Objects().Get(ctx, object.GroupKind, object.Namespace, object.Name)
		if stored == nil {
			return nil, err
		}
		return stored.Object, nil
	}
	return predictor, nil
}
