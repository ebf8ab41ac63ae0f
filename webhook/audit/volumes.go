package audit

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/volumes"
)

// volumeLister returns the source of claims and volumes. If files hold no claim at all, the claims count as unread.
func volumeLister(objects Objects) volumes.Lister {
	return func(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error {
		files, isFiles := objects.(FileObjects)
		if isFiles && kind == state.PersistentVolumeClaim && len(files[kind]) == 0 {
			return &state.Unread{Kind: kind, Reason: fmt.Errorf("%s: %w", state.Resource(kind), state.ErrNotInFiles)}
		}
		return objects.List(ctx, kind, namespace, visit)
	}
}

// retainedClaims returns the bound claims that a workload keeps even while no Pod uses them: those
// that an operator resource owns, and those of a StatefulSet at any ordinal.
func (e *Evaluator) retainedClaims(ctx context.Context, t *Templates) ([]string, error) {
	owner := t.Owner.Object
	if len(t.status.ClaimTemplates) == 0 && workload.Path(owner.GroupKind) != "" {
		return nil, nil
	}
	return e.volumes.Retained(ctx, volumeLister(e.Objects()), owner, t.status.ClaimPrefixes(owner.Name))
}

// strandedVolumes returns a message for each claim whose bound volume cannot be reached from the
// allowed nodes.
func (e *Evaluator) strandedVolumes(ctx context.Context, namespace string, claims []string, limit nodelimit.Limit) (messages []string, err error) {
	for _, claim := range claims {
		bound, readErr := e.volumes.BoundVolume(ctx, volumeLister(e.Objects()), namespace, claim)
		if readErr != nil {
			err = unreadVolumes(readErr)
		}
		if bound == nil {
			continue
		}
		if conflict, found := limit.Conflict(claim, bound, e.nodes()); found {
			messages = append(messages, conflict.String())
		} else if missing := e.state.Unread("", state.Node); missing != nil && volumes.IsPinned(bound) {
			err = unreadVolumes(missing) // only a node shows which class a hostname belongs to
		}
	}
	return messages, err
}

func unreadVolumes(cause error) error {
	return fmt.Errorf("cannot determine whether bound volumes are outside their class: %w", cause)
}
