package ui

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Load reads what the page shows, once for all questions. Behind a proxy nothing of a cluster is
// held: each user may see another part of it.
func (b *SourceBackend) Load(ctx context.Context) (err error) {
	kinds := audit.KnownKinds()
	mirror := &feed.ObjectCache{Reduce: func(d *manifest.Document) any {
		if d.Object.GroupKind == denials.EventKind && bytes.Contains(d.JSON, []byte(denials.EventSource)) {
			return new(*d)
		}
		if told := source.NamespaceRulesOf(d); told != nil {
			return told
		}
		return kinds.Templates(d)
	}}
	switch {
	case len(b.base.Files) > 0:
		b.cache.Mirror = mirror
		err = b.cacheFiles(ctx)
	case !b.proxied:
		b.cache.Mirror = mirror
		err = b.cacheCluster(ctx)
	}
	if first := new(feed.SnapshotLease); err == nil && first.Take(b.cache.Mirror) { // so that no question has to place them all
		first.Return()
	}
	return err
}

func (b *SourceBackend) cacheFiles(ctx context.Context) error {
	loader := files.NewLoader(state.New(b.base.Rules))
	loader.Existing = true
	err := b.base.FileReader(metav1.NamespaceDefault).Each(b.base.Files, func(d *manifest.Document) error {
		return cmp.Or(ctx.Err(), b.cache.Mirror.Add(loader, d))
	})
	if err != nil && ctx.Err() == nil {
		return err
	}
	b.cache.Owners = manifest.NewIndex(cachedOwners(b.cache.Mirror)...)
	return source.PrintWarnings(b.base.Stderr, loader.Findings)
}

// cacheCluster follows the kinds that are served now. What is not followed a verb reads by itself,
// and says what is wrong.
func (b *SourceBackend) cacheCluster(ctx context.Context) error {
	cluster, err := b.base.Connect()
	if err != nil {
		return err
	}
	kinds := slices.DeleteFunc(source.RunningKinds(), func(kind schema.GroupKind) bool { return state.Lookup(kind) != nil })
	for _, row := range state.Kinds(state.New(b.base.Rules).Options()) {
		kinds = append(kinds, row.GroupKind())
	}
	served, err := feed.Served(cluster.Kinds, append(kinds, audit.NamespaceAffinity)...)
	if err != nil {
		b.logError(err.Error())
	}
	b.cache.Mirror.Follow(ctx, cluster.Config, slices.DeleteFunc(served, func(r feed.Resource) bool {
		row := state.Lookup(r.GroupKind())
		return row != nil && !row.Preferred && row.Version != r.Version
	})...)
	return nil
}

// cachedOwners are the objects of a Mirror's files that a walk may come to: of Pods and the other
// kinds of a State those alone of which some object names one as its owner.
func cachedOwners(mirror *feed.ObjectCache) (known []manifest.Document) {
	named := map[string]bool{}
	for _, held := range mirror.Files() {
		var owners []metav1.OwnerReference
		if t, ok := held.Reduced.(*audit.Templates); ok {
			known, owners = append(known, t.Owner), t.Owner.Object.Owners
		} else if held.Object != nil {
			owners = held.Object.GetOwnerReferences()
		}
		for i := range owners {
			named[owners[i].Kind] = true
		}
	}
	for _, held := range mirror.Files() {
		if held.Object != nil && named[held.Kind.Kind] {
			known = append(known, manifest.Document{Object: lineage.FromMeta(held.Kind, held.Object)})
		}
	}
	return known
}
