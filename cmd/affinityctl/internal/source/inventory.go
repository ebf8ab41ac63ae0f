package source

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Inventory is the input of a scan: the policy, nodes, Pods and workloads of a cluster or snapshot.
type Inventory struct {
	*audit.Scanner
	Evaluator *audit.Evaluator
	Cluster   *Cluster  // nil for a snapshot
	Snapshot  *Snapshot // nil for a cluster

	source *Source
}

// InventoryOptions select what LoadInventory reads. The source selects the namespace.
type InventoryOptions struct {
	Mode   policy.Mode        // evaluate as if every namespace had this mode
	Needed []schema.GroupKind // kinds that must be readable in a cluster
	// Hypothetical leaves out the server's Events, which describe the present policy.
	Hypothetical bool
	// Placement makes the State of a snapshot keep all that a preview needs.
	Placement bool
	// KeepPod selects the Pods of a snapshot whose documents are kept. By default none is.
	KeepPod func(*lineage.Object) bool
}

// LoadInventory reads the selected namespace, or all namespaces. A kind of workload that the user may
// not list is recorded as unread.
func (s *Source) LoadInventory(ctx context.Context, o InventoryOptions) (in *Inventory, err error) {
	in = &Inventory{source: s}
	s.Rules.Whole = append(slices.Clip(s.Rules.Whole), state.NodePool)
	if len(s.Files) > 0 {
		if in.Snapshot, err = s.loadSnapshot(o, true); err != nil {
			return nil, err
		}
		in.Scanner, in.Evaluator = in.Snapshot.scanner, in.Snapshot.NewEvaluator(audit.Options{Mode: o.Mode, Running: true})
	} else if err = in.loadCluster(ctx, o); err != nil {
		return nil, err
	}
	in.NodePools = func(pod *corev1.Pod) []string { return MatchingNodePools(in.State(), pod) }
	return in, nil
}

func (in *Inventory) loadCluster(ctx context.Context, o InventoryOptions) (err error) {
	namespace := *in.source.Namespace
	if in.Cluster, err = in.source.Connect(); err == nil && namespace != "" {
		err = in.Cluster.CheckNamespace(ctx)
	}
	if err != nil {
		return err
	}
	st, err := in.source.LoadPolicies(ctx, in.Cluster, namespace, o.Needed...)
	if err != nil {
		return err
	}
	in.Scanner = audit.NewScanner(st, audit.KnownKinds())
	if in.Evaluator, err = in.Cluster.newEvaluator(ctx, st, in.Owners(), o.Mode); err != nil {
		return err
	}
	// Pools that cannot be read count as absent, which only makes a finding more severe.
	if err := errors.Join(in.Cluster.List(ctx, st, "", state.NodePool), in.Load(ctx, in.Cluster.Objects(), in.Cluster.Mirror, namespace)); err != nil {
		return exit.Unavailable(err)
	}
	if !o.Hypothetical && in.LacksPods() {
		if err := in.Cluster.VisitEvents(ctx, namespace, DenialsTo(in.Scanner)); err != nil && !apierrors.IsForbidden(err) {
			in.Note("cannot determine whether missing Pods were denied: " + err.Error())
		}
	}
	return nil
}

// NoteGaps limits the scan to the selected namespace, and records the parts of the policy and of the
// input that could not be read.
func (in *Inventory) NoteGaps() {
	namespace := *in.source.Namespace
	if in.Snapshot == nil {
		in.Unread(namespace, state.HelmRelease, state.Node, audit.ConfigMap, audit.NamespaceAffinity)
		for _, release := range in.State().Releases().Releases([]string{namespace}) {
			if into := release.Release.TargetNamespace; into != "" && into != namespace && !release.Release.Remote {
				in.Note(fmt.Sprintf("%s deploys into namespace %s, which was not read", release, into))
			}
		}
		return
	}
	in.Only(namespace)
	for _, assumed := range in.source.AssumeGoverned {
		in.NoteTaken(assumed)
	}
	in.Unread("", in.Snapshot.Kinds...)
	if mismatch := RulesMismatch(in.State(), namespace); mismatch != nil {
		in.Note(mismatch.Error())
	}
}

// Scan loads the selected namespace, or all namespaces, and scans it under the present policy.
func (s *Source) Scan(ctx context.Context) (*Inventory, *audit.Scan, error) {
	in, err := s.LoadInventory(ctx, InventoryOptions{})
	if err != nil {
		return nil, nil, err
	}
	in.NoteGaps()
	found, err := in.Scan(ctx, in.Evaluator)
	if err != nil {
		return nil, nil, exit.Unavailable(err)
	}
	return in, found, nil
}

// UnavailableResource returns the resource behind an error, if the user may not read it or the snapshot
// lacks it. Otherwise it returns "".
func UnavailableResource(err error) string {
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok && apierrors.IsForbidden(status) && status.ErrStatus.Details != nil {
		return status.ErrStatus.Details.Kind // the API server puts the resource there
	}
	if missing, ok := errors.AsType[*state.Unread](err); ok && errors.Is(missing, state.ErrNotInFiles) {
		return state.Resource(missing.Kind)
	}
	return ""
}
