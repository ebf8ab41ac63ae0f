package classes

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file reads the cluster or the snapshot, and records which kinds could not be read.
// An unread kind is shown as unknown in the report. If markUnread is given a note, the command also exits with
// status 1.

type loadOptions struct {
	forNamespace bool // as in Options
	allPods      bool // keep the Pods of all namespaces, for the free capacity or the Occupancy
}

// loadFiles reads a snapshot, and marks the kinds that it lacks as unread.
func (s *coverage) loadFiles(ctx context.Context, src *source.Source, o loadOptions) (*state.State, *source.Inventory, error) {
	options := source.InventoryOptions{SkipEvents: true}
	if o.forNamespace {
		s.namespace = *src.Namespace
	}
	if o.allPods {
		options.Whole = []schema.GroupKind{state.Pod}
	}
	inventory, err := src.LoadInventory(ctx, options)
	if err != nil {
		return nil, nil, err
	}
	inventory.ListedIn(s.namespace) // count only the Pods and workloads of this namespace; "" sets no limit
	read := inventory.State()

	if read.Unread("", state.Namespace) != nil {
		s.markUnread(state.Namespace)
	}
	needed := []struct {
		from schema.GroupKind // the kind in the files
		kind schema.GroupKind // the kind that the report shows
		note string
	}{
		{state.AffinityClass, state.AffinityClass, "the files have no AffinityClasses: classes cannot be listed"},
		{state.Node, state.Node, "the files have no Nodes: the nodes of each class are unknown"},
		{state.HelmRelease, state.HelmRelease, "the files have no HelmReleases: the releases of each class are unknown"},
		{src.Rules.Tenants.Kind().GroupKind(), state.Tenant, "the files have no Tenants: the Tenants of each class are unknown"},
	}
	for _, each := range needed {
		// If the files have no object of a kind (Count is 0), the cluster may have none, or the kind may not have
		// been exported. LoadInventory has already decided that from the other objects, and read.Unread has the
		// result. For example, absent Tenants count as unread only if some Namespace belongs to a tenant.
		// mayBeOmitted is the fallback for files that lack the Namespaces too: assume that the kind was left out.
		mayBeOmitted := s.unread[state.Namespace] && read.Count(each.from) == 0
		if read.Unread("", each.from) != nil || mayBeOmitted {
			s.markUnread(each.kind, each.note)
		}
	}
	return read, inventory, nil
}

// loadCluster reads the classes and the workloads from the cluster. It returns no Inventory if the user
// may not read the Pods, or the policy that gives them their classes.
func (s *coverage) loadCluster(ctx context.Context, src *source.Source, o loadOptions) (*state.State, *source.Inventory, error) {
	read, err := s.loadClusterState(ctx, src, o)
	if err != nil || read.Count(state.AffinityClass) == 0 {
		return read, nil, err
	}
	inventory, err := src.LoadInventory(ctx, source.InventoryOptions{SkipEvents: true})
	// The classes can be listed without their workloads, so this error does not stop the report.
	if err != nil && !apierrors.IsForbidden(err) {
		s.notes = append(s.notes, "could not count the workloads: "+err.Error())
	}
	return read, inventory, nil
}

// loadClusterState reads the whole cluster or, if o.forNamespace is set, the objects relevant to one
// namespace. AffinityClasses are required. Other forbidden kinds are marked as unread.
func (s *coverage) loadClusterState(ctx context.Context, src *source.Source, o loadOptions) (*state.State, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}

	clusterKinds := []schema.GroupKind{state.AffinityClass, state.Node, state.Namespace}
	toList := clusterKinds
	// Tentative keeps the namespaces of tenants even if they are not governed. Whole keeps complete objects.
	options := state.Options{Extent: state.PoliciesOnly, Tentative: true, Whole: clusterKinds, Scope: src.Rules.Scope, Tenants: src.Rules.Tenants}
	if o.forNamespace {
		if err := cluster.CheckNamespace(ctx); err != nil {
			return nil, err
		}
		s.namespace = cluster.Namespace
		toList = []schema.GroupKind{state.AffinityClass, state.Node}
	}
	if o.allPods {
		toList = append(toList, state.Pod)
		options.Whole = append(options.Whole, state.Pod)
		options.Extent = state.TagsOnly
	}

	read := state.New(options)
	if err := cluster.List(ctx, read, "", toList...); err != nil {
		return nil, exit.Unavailable(err)
	}
	if err := cluster.LoadNamespacePolicy(ctx, read, s.namespace); err != nil {
		return nil, exit.Unavailable(err)
	}

	// A cluster without the CRD has no classes, which is not a failed read.
	source.IgnoreUnserved(read, state.AffinityClass)

	if err := s.markForbiddenKinds(read, o.forNamespace); err != nil {
		return nil, err
	}
	// The server may govern or restrict a namespace that this command does not, because its --platform-label or
	// --tenant-source differs. The command may then have overlooked Tenants, so show them as unknown.
	if differs := source.RulesMismatch(read, ""); differs != nil {
		s.markUnread(state.Tenant, differs.Error())
	}
	return read, nil
}

// markForbiddenKinds marks the kinds that the user may not read. It fails if a read failed for another
// reason, or if the AffinityClasses are missing.
func (s *coverage) markForbiddenKinds(read *state.State, forNamespace bool) error {
	for _, kind := range []schema.GroupKind{state.AffinityClass, state.Node, state.Pod, state.Namespace, state.HelmRelease, state.Tenant} {
		missing := read.Unread(s.namespace, kind)
		switch {
		case missing == nil:
			continue
		case kind == state.AffinityClass || !apierrors.IsForbidden(missing):
			return exit.Unavailable(missing)
		case forNamespace && decidesAllowed(read, s.namespace, kind):
			s.markUnread(kind, "could not determine which classes are allowed: "+missing.Error())
		case forNamespace || kind == state.Namespace || kind == state.Pod: // the users of one namespace are not expected to read these
			s.markUnread(kind)
		default:
			s.markUnread(kind, "some columns are unknown, because you lack permission: "+missing.Error())
		}
	}

	if !forNamespace && len(s.notes) > 0 {
		s.notes = append(s.notes, "to see the classes of your own namespace, use -n")
	}
	return nil
}

// decidesAllowed reports whether objects of a kind determine which classes a namespace may use.
func decidesAllowed(read *state.State, namespace string, kind schema.GroupKind) bool {
	if kind == state.Namespace {
		return true
	}
	n := describe.NewNamespace(read, namespace)
	isTenantKind := kind == read.Options().Tenants.Kind().GroupKind()
	return isTenantKind && n.TenantsUnread && n.Mode != describe.NotGoverned
}
