package check

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/lineage"
)

// newOwnerPredictor returns the value for check.Input.ReadableOwners. The server's settings come from the cluster
// with --live, and otherwise from their ConfigMap among the files of --classes. It returns nil without them.
func (in *inputs) newOwnerPredictor(ctx context.Context, src *source.Source, live bool) (*check.KindPredictor, error) {
	exported, err := findSettings(in.Given)
	published := cmp.Or(src.Settings, exported)
	if published == nil {
		return nil, err
	}

	rules := src.Rules
	published.Apply(&rules, func(flag string) bool { return src.Overrides[flag] })
	predictor := &check.KindPredictor{Settings: published, Scope: rules.Scope, Input: &in.Kinds.Owners}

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

// findSettings returns the server's settings among some documents, or nil.
func findSettings(documents []manifest.Document) (*settings.Settings, error) {
	for _, d := range documents {
		if !source.IsSettings(d.Object) {
			continue
		}

		configMap := &corev1.ConfigMap{}
		if err := json.Unmarshal(d.JSON, configMap); err != nil {
			return nil, d.WrapError(err)
		}
		published, err := settings.Parse(configMap)
		if errors.Is(err, settings.ErrNotPublished) {
			return nil, nil
		}
		return published, err
	}
	return nil, nil
}
