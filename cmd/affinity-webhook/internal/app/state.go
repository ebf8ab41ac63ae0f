package app

import (
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/reconcile"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
)

// setUpState creates the cache of the cluster state and the watch that keeps it current. Without
// previews, the only Pods that it caches are those with binary affinity tags.
func (s *server) setUpState() error {
	watchClient, err := client.NewWithWatch(s.config, client.Options{
		Scheme: s.manager.GetScheme(), Mapper: s.manager.GetRESTMapper(), HTTPClient: s.manager.GetHTTPClient(),
	})
	if err != nil {
		return fmt.Errorf("create the watch client: %w", err)
	}
	options := s.options.rules
	options.Extent = state.TagsOnly
	if s.options.previews {
		options.Extent = state.Previews
	}
	options.Whole = []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Node, state.Namespace}
	if s.options.previews { // they are watched anyway, so warnings about volumes need no API call
		options.Whole = append(options.Whole, state.PersistentVolumeClaim, state.PersistentVolume)
	}
	options.Observe = state.Observer{Object: s.onObject, Gone: s.onGone, Release: s.onRelease, Tenant: s.onTenant}
	s.state = state.New(options)

	releases := s.state.Releases()
	s.usage, s.changes, s.closed = reconcile.NewUsage(), &reconcile.Changes{}, &reconcile.Closed{Releases: releases}
	s.children = reconcile.NewChildren(releases)
	s.children.Adopt = &reconcile.Adoption{All: releases.All, In: releases.Releases, Deploying: releases.Deploying, Policy: s.state.Policy, Deliveries: s.deliveries}
	s.checks = &reconcile.ReleaseChecks{Releases: releases, Policy: s.state.Policy, Deliveries: s.deliveries}

	s.watch = feed.NewWatch(watchClient, s.state, s.manager.GetLogger().WithName("state"))
	s.watch.Relisted = s.clearOwnerCaches
	return s.manager.Add(s.watch)
}

// newOwnerReader returns a reader of owners that takes HelmReleases from the cached state. It must be
// called before the watch starts.
func (s *server) newOwnerReader(options cluster.Options) (*cluster.Reader, error) {
	options.Config, options.Releases = s.config, s.state.Releases()
	reader, err := cluster.New(options)
	if err != nil {
		return nil, err
	}
	s.ownerReaders = append(s.ownerReaders, reader)
	return reader, nil
}

// clearOwnerCaches drops the cached owners, which a restore of etcd may have changed or removed.
func (s *server) clearOwnerCaches() {
	for _, reader := range s.ownerReaders {
		reader.ClearCache()
	}
}

// onObject handles an object that was created or updated.
func (s *server) onObject(kind schema.GroupKind, object client.Object) {
	s.onChange(kind, client.ObjectKeyFromObject(object))
	if kind == state.Namespace {
		namespace, _ := s.options.rules.Scope.ReadMetadata(object.GetName(), object.GetLabels(), object.GetAnnotations())
		s.usage.SetNamespace(object.GetName(), namespace.Classes())
		for _, name := range append(s.state.Policy().Below(object.GetName()), object.GetName()) { // its allow-list applies below it
			s.children.Namespace(name)
			s.checks.Namespace(name)
		}
	}
}

// onGone handles an object that was deleted.
func (s *server) onGone(kind schema.GroupKind, name types.NamespacedName) {
	s.onChange(kind, name)
	if kind == state.Namespace {
		s.usage.SetNamespace(name.Name, nil)
	}
}

// onChange notifies the status reconcilers that an object was created, updated or deleted.
func (s *server) onChange(kind schema.GroupKind, name types.NamespacedName) {
	s.changes.Changed(kind, name, func() []string { return s.state.Policy().Names() })
}

// onRelease records which classes a HelmRelease uses, and notifies the release reconcilers. before
// is nil for a new release, and after is nil for a deleted one.
func (s *server) onRelease(before, after *lineage.Object) {
	release, classes := before, []string(nil)
	if after != nil {
		release, classes = after, policy.Refers(after)
	}
	s.usage.Set(release.Namespace+"/"+release.Name, classes...)
	s.children.Changed(before, after)
	s.closed.Changed(before, after)
	s.checks.Changed(before, after)
}

// onTenant records which classes a Tenant uses.
func (s *server) onTenant(tenant policy.Tenant, deleted bool) {
	var classes []string
	if !deleted {
		classes = append(classes, tenant.Allowed...)
		if tenant.Default != "" {
			classes = append(classes, tenant.Default)
		}
	}
	s.usage.SetTenant(tenant.Namespace+"/"+tenant.Name, classes)
}
