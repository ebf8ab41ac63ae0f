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

// This file reads the cluster or the snapshot, and finds out which kinds could not be read.

type loadOptions struct {
	forNamespace bool // as in Options
	allPods      bool // keep the Pods of all namespaces, for the free capacity or the Occupancy
}

// input is what a report is built from.
type input struct {
	state *state.State
	// inventory has the workloads. It is nil if the user may not read the Pods, or the policy that gives them their classes.
	inventory *source.Inventory
	coverage  coverage
}

func load(ctx context.Context, src *source.Source, o loadOptions) (*input, error) {
	if fromSnapshot := len(src.Files) > 0; fromSnapshot {
		return loadFiles(ctx, src, o)
	}
	return loadCluster(ctx, src, o)
}

// loadFiles reads a snapshot.
func loadFiles(ctx context.Context, src *source.Source, o loadOptions) (*input, error) {
	options := source.InventoryOptions{SkipEvents: true}
	if o.allPods {
		options.Whole = []schema.GroupKind{state.Pod}
	}
	inventory, err := src.LoadInventory(ctx, options)
	if err != nil {
		return nil, err
	}

	var namespace string // empty for all
	if o.forNamespace {
		namespace = *src.Namespace
	}
	inventory.ListedIn(namespace)
	return &input{inventory.State(), inventory, coverageOfFiles(inventory.State(), namespace, src.Rules.Tenants.Kind().GroupKind())}, nil
}

// coverageOfFiles returns the kinds that a snapshot lacks. tenants is the kind that describes tenants there.
func coverageOfFiles(read *state.State, namespace string, tenants schema.GroupKind) coverage {
	found := coverage{namespace: namespace}
	lacksNamespaces := read.Unread("", state.Namespace) != nil
	if lacksNamespaces {
		found.markUnread(state.Namespace)
	}

	for _, needed := range []struct {
		inFiles, inReport schema.GroupKind
		note              string
	}{
		{state.AffinityClass, state.AffinityClass, "the files have no AffinityClasses: classes cannot be listed"},
		{state.Node, state.Node, "the files have no Nodes: the nodes of each class are unknown"},
		{state.HelmRelease, state.HelmRelease, "the files have no HelmReleases: the releases of each class are unknown"},
		{tenants, state.Tenant, "the files have no Tenants: the Tenants of each class are unknown"},
	} {
		// The Namespaces show whether an absent kind was left out, or the cluster has none. Without them, assume the first.
		mayBeOmitted := lacksNamespaces && read.Count(needed.inFiles) == 0
		if read.Unread("", needed.inFiles) != nil || mayBeOmitted {
			found.markUnread(needed.inReport, needed.note)
		}
	}
	return found
}

// loadCluster reads the whole cluster or, if o.forNamespace is set, the objects relevant to one namespace.
func loadCluster(ctx context.Context, src *source.Source, o loadOptions) (*input, error) {
	// 1. Read the classes and what decides who may use them.
	read, namespace, err := readPolicy(ctx, src, o)
	if err != nil {
		return nil, err
	}
	covered, err := coverageOfCluster(read, namespace)
	if err != nil {
		return nil, err
	}
	if read.Count(state.AffinityClass) == 0 {
		return &input{state: read, coverage: covered}, nil
	}

	// 2. Read the workloads. The classes can be listed without them, so an error does not stop the report.
	inventory, err := src.LoadInventory(ctx, source.InventoryOptions{SkipEvents: true})
	if err != nil && !apierrors.IsForbidden(err) {
		covered.notes = append(covered.notes, "could not count the workloads: "+err.Error())
	}
	return &input{read, inventory, covered}, nil
}

// readPolicy lists the classes, Nodes and Namespaces. It also returns the selected namespace, or "" for all.
func readPolicy(ctx context.Context, src *source.Source, o loadOptions) (_ *state.State, namespace string, _ error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, "", err
	}

	clusterKinds := []schema.GroupKind{state.AffinityClass, state.Node, state.Namespace}
	toList := clusterKinds
	// Tentative keeps the namespaces of tenants even if they are not governed. Whole keeps complete objects.
	options := state.Options{Extent: state.PoliciesOnly, Tentative: true, Whole: clusterKinds, Scope: src.Rules.Scope, Tenants: src.Rules.Tenants}
	if o.forNamespace {
		if err := cluster.CheckNamespace(ctx); err != nil {
			return nil, "", err
		}
		namespace = cluster.Namespace
		toList = []schema.GroupKind{state.AffinityClass, state.Node}
	}
	if o.allPods {
		toList = append(toList, state.Pod)
		options.Whole = append(options.Whole, state.Pod)
		options.Extent = state.TagsOnly
	}

	read := state.New(options)
	if err := cluster.List(ctx, read, "", toList...); err != nil {
		return nil, "", exit.Unavailable(err)
	}
	if err := cluster.LoadNamespacePolicy(ctx, read, namespace); err != nil {
		return nil, "", exit.Unavailable(err)
	}

	// A cluster without the CRD has no classes, which is not a failed read.
	source.IgnoreUnserved(read, state.AffinityClass)
	return read, namespace, nil
}

// coverageOfCluster returns the kinds that the user may not read. It fails if a read failed for another reason, or if the
// AffinityClasses are missing.
func coverageOfCluster(read *state.State, namespace string) (coverage, error) {
	found := coverage{namespace: namespace}
	forNamespace := namespace != ""
	for _, kind := range []schema.GroupKind{state.AffinityClass, state.Node, state.Pod, state.Namespace, state.HelmRelease, state.Tenant} {
		missing := read.Unread(namespace, kind)
		switch {
		case missing == nil:
			continue
		case kind == state.AffinityClass || !apierrors.IsForbidden(missing):
			return coverage{}, exit.Unavailable(missing)
		case forNamespace && decidesAllowed(read, namespace, kind):
			found.markUnread(kind, "could not determine which classes are allowed: "+missing.Error())
		case forNamespace || kind == state.Namespace || kind == state.Pod: // the users of one namespace are not expected to read these
			found.markUnread(kind)
		default:
			found.markUnread(kind, "some columns are unknown, because you lack permission: "+missing.Error())
		}
	}
	if !forNamespace && len(found.notes) > 0 {
		found.notes = append(found.notes, "to see the classes of your own namespace, use -n")
	}

	// The server may govern or restrict a namespace that this command does not, because its --platform-label or
	// --tenant-source differs. The command may then have overlooked Tenants, so show them as unknown.
	if differs := source.RulesMismatch(read, ""); differs != nil {
		found.markUnread(state.Tenant, differs.Error())
	}
	return found, nil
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
