package disruption

import (
	"context"
	"errors"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// Load reads the kinds that a simulated drain needs. Those that cannot be read are recorded in the
// State. NewPredictor adds the owners and the policy.
func Load(ctx context.Context, src *source.Source, options state.Options) (*state.State, error) {
	kinds := append(state.Placing(), state.DisruptionBudget, state.AffinityClass, state.NodePool)
	fromSnapshot := len(src.Files) > 0
	if fromSnapshot {
		kinds = append(kinds, state.HelmRelease) // from a cluster, releases are read when they are needed
	}
	return src.LoadPartial(ctx, options, kinds...)
}

// ErrNoPods is returned for a snapshot without any Pods, which would make every node look safe to
// drain.
var ErrNoPods = errors.New("the snapshot has no Pods, so a drain cannot be simulated")

// MissingMachinesNotes returns a note if a snapshot has nodes for Machines but no Machines.
func MissingMachinesNotes(snapshot *state.State, nodes *surge.Survey) []string {
	// Hosts reports whether some node has a label of the Machines' API group.
	if snapshot.Count(state.Machine) > 0 || !nodes.Hosts(state.Machine.Group) {
		return nil
	}
	return []string{"the snapshot has no Machines, although some nodes can run them: Machines that need to move are not shown"}
}
