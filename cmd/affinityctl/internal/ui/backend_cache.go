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
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file caches the cluster objects that the web UI shows.

// Load fills the cache that all requests share. Behind a proxy nothing is cached from the cluster,
// because each user may have different permissions.
func (b *SourceBackend) Load(ctx context.Context) (err error) {
	kinds := audit.KnownKinds()
	cache := &feed.ObjectCache{Reduce: func(d *manifest.Document) any {
		if d.Object.GroupKind == source.EventKind && (bytes.Contains(d.JSON, []byte(source.EventSource)) || bytes.Contains(d.JSON, []byte(source.FailedCreate))) {
			return new(*d)
		}
		if rules := source.NamespaceRulesOf(d); rules != nil {
			return rules
		}
		templates := kinds.Templates(d)
		if len(b.base.Files) > 0 && source.KeepsJSON(d.Object.GroupKind) {
			templates.Owner.JSON = d.JSON // drains and previews need complete templates; from a cluster, they read them themselves
		}
		return templates
	}}
	switch {
	case len(b.base.Files) > 0:
		b.cache.Mirror = cache
		err = b.cacheFiles(ctx)
	case !b.proxied:
		b.cache.Mirror = cache
		err = b.cacheCluster(ctx)
	}
	if first := new(feed.SnapshotLease); err == nil && first.Take(b.cache.Mirror) { // build the placement snapshot before the first request
		first.Return()
	}
	return err
}

func (b *SourceBackend) cacheFiles(ctx context.Context) error {
	loader := files.NewLoader(state.New(b.base.Rules))
	loader.Existing = true
	var releases []manifest.Document
	err := b.base.FileReader(metav1.NamespaceDefault).Each(b.base.Files, func(d *manifest.Document) error {
		if d.Object.GroupKind == state.HelmRelease {
			releases = append(releases, manifest.Document{Object: d.Object})
		}
		return cmp.Or(ctx.Err(), b.cache.Mirror.Add(loader, d))
	})
	if err != nil && ctx.Err() == nil {
		return err
	}
	b.cache.Owners = manifest.NewIndex(append(cachedOwners(b.cache.Mirror), releases...)...)
	return source.PrintWarnings(b.base.Stderr, loader.Findings)
}

// cacheCluster starts watching the kinds that the cluster serves. Commands list any other kind
// themselves, and report their own errors.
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

// cachedOwners returns the cached objects that a lineage walk can reach: all workloads, and the
// objects of any other kind that appears in an owner reference. It leaves out HelmReleases, of which
// a walk needs more than the metadata.
func cachedOwners(cache *feed.ObjectCache) (known []manifest.Document) {
	named := map[string]bool{}
	for _, cached := range cache.Files() {
		var owners []metav1.OwnerReference
		if t, ok := cached.Reduced.(*audit.Templates); ok {
			known, owners = append(known, t.Owner), t.Owner.Object.Owners
		} else if cached.Object != nil {
			owners = cached.Object.GetOwnerReferences()
		}
		for i := range owners {
			named[owners[i].Kind] = true
		}
	}
	for _, cached := range cache.Files() {
		if cached.Object != nil && named[cached.Kind.Kind] && cached.Kind != state.HelmRelease {
			known = append(known, manifest.Document{Object: lineage.FromMeta(cached.Kind, cached.Object)})
		}
	}
	return known
}
