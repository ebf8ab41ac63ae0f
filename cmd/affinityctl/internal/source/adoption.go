package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// LoadForAdoption reads a cluster for "affinityctl adopt", which scans namespaces as if they were governed in the
// given mode. It also reads the workloads of the other namespaces, whose Pods may need the same nodes when they next
// restart. If it cannot read those namespaces and one of them is governed, the scan reports the result of a restart
// as unknown.
func (s *Source) LoadForAdoption(ctx context.Context, mode policy.Mode, namespaces []string) (*Inventory, error) {
	open := func() (*Inventory, error) {
		options := InventoryOptions{
			Mode:       mode,
			SkipEvents: true, // they describe the policy before the adoption
			DryRun:     true, // dry runs of Pods show what other admission plugins would add at a restart
		}
		// The workloads exist, so the creator of each Pod can be inferred from its controller.
		return s.OpenInventory(ctx, options, audit.Options{Running: true})
	}

	// First try to read the whole cluster.
	in, err := open()
	if err != nil {
		return nil, err
	}
	wholeClusterErr := in.loadAllNamespaces(ctx, namespaces)
	if wholeClusterErr == nil {
		return in, nil
	}

	// Read only the adopted namespaces. That needs a new State, because the first one has recorded the
	// failure for all namespaces.
	in, err = open()
	if err != nil {
		return nil, err
	}
	var noRequiredKinds []schema.GroupKind
	for _, namespace := range namespaces {
		if err := in.policies.loadStrictly(ctx, namespace, noRequiredKinds); err != nil {
			return nil, err
		}
		if err := in.LoadWorkloads(ctx, namespace); err != nil {
			return nil, exit.Unavailable(err)
		}
	}
	if in.PodsUnread() {
		// The Scanner has a note for each read that failed, so there is at least one. Report the first.
		return nil, exit.Unavailable(errors.New(in.Notes()[0]))
	}

	// Another governed namespace may have Pods that will move to the same nodes, and its workloads were not read.
	// The scan calls the hook LoadPlacement before it simulates scheduling. The hook is normally the method
	// loadPlacement. Extend it to fail if there is such a namespace, so that each restart is reported as unknown.
	in.LoadPlacement = func(ctx context.Context) error {
		if err := in.loadPlacement(ctx); err != nil {
			return err
		}
		return in.Cluster.Each(ctx, &corev1.NamespaceList{}, func(other client.Object) error {
			_, governed := s.Rules.Scope.ModeOf(other.GetName(), other.GetLabels())
			if governed && !slices.Contains(namespaces, other.GetName()) {
				return fmt.Errorf("the workloads of other governed namespaces were not read: %w", wholeClusterErr)
			}
			return nil
		})
	}
	return in, nil
}

// loadAllNamespaces reads the policy and the workloads of the whole cluster, and fails if a list fails. A HelmRelease
// may name its class in spec.valuesFrom. Those references are resolved only in the adopted namespaces, because the
// server has done that in the governed ones.
func (in *Inventory) loadAllNamespaces(ctx context.Context, adopted []string) error {
	st := in.State()
	if err := in.Cluster.List(ctx, st, "", state.Namespace); err != nil {
		return err
	}
	if err := in.Cluster.LoadTenancy(ctx, st, ""); err != nil {
		return err
	}
	tenants := st.Options().Tenants.Kind().GroupKind()
	needed := []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Node, state.Namespace, tenants, state.HelmRelease, audit.NamespaceAffinity}
	if err := RequireKinds(st, "", needed...); err != nil {
		return err
	}

	in.policies.valuesFrom.AssumeGoverned = adopted
	for _, namespace := range adopted {
		if err := in.policies.valuesFrom.Resolve(ctx, st, namespace); err != nil {
			return err
		}
	}

	// Load goes on after a forbidden list, so two wrappers capture the failures. trackedPods records in st that Pods
	// could not be listed, and trackedLists keeps the first error of the other kinds.
	withPodErrors := trackedPods{in.Cluster.Objects(), st}
	objects := &trackedLists{Objects: withPodErrors}
	loadErr := in.Load(ctx, objects, in.Cluster.Mirror, "")
	if err := cmp.Or(loadErr, UnreadError(st, state.Pod), objects.firstError); err != nil {
		return err
	}
	in.allPods = true
	return nil
}

// trackedLists keeps the error of the first list that fails. It is needed because a Scanner returns no error for
// a forbidden list, and only adds a note.
type trackedLists struct {
	audit.Objects
	firstError error
}

func (t *trackedLists) List(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error {
	err := t.Objects.List(ctx, kind, namespace, visit)
	t.firstError = cmp.Or(t.firstError, err)
	return err
}
