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
		return s.OpenInventory(ctx, InventoryOptions{Mode: mode, Hypothetical: true, DryRun: true}, audit.Options{Running: true})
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
		return nil, exit.Unavailable(errors.New(in.Notes()[0]))
	}

	// Another governed namespace may have Pods that will move to the same nodes, and its workloads were not read.
	// Make LoadPlacement fail if there is such a namespace. The scan then reports the result of each restart as
	// unknown.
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

	objects := &trackedLists{Objects: trackedPods{in.Cluster.Objects(), st}}
	err := in.Load(ctx, objects, in.Cluster.Mirror, "")
	in.allPods = true
	return cmp.Or(err, UnreadError(st, state.Pod), objects.firstError)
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
