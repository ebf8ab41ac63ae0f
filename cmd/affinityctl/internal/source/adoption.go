package source

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
)

// LoadForAdoption reads a cluster for "affinityctl adopt", which scans namespaces as if they were governed in the
// given mode.
func (s *Source) LoadForAdoption(ctx context.Context, mode policy.Mode, namespaces []string) (*Inventory, error) {
	options := InventoryOptions{
		Mode:           mode,
		AssumeGoverned: namespaces,
		Neighbours:     true,
		Needed:         []schema.GroupKind{state.AffinityExemption}, // otherwise only a namespace's NamespaceAffinity has them
		SkipEvents:     true,                                        // the server's Events describe the policy before the adoption
		DryRun:         true,                                        // dry runs of Pods show what other admission plugins would add at a restart
	}
	// The workloads exist, so the creator of each Pod can be inferred from its controller.
	in, err := s.OpenInventory(ctx, options, evaluate.Options{Running: true})
	if err != nil || in.allPods {
		return in, err
	}

	// The whole cluster could not be read, so read only the adopted namespaces.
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
	return in, nil
}
