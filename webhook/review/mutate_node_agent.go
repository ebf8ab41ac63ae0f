package review

import (
	"context"

	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/pod/inject"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// agentCorrection is what the server does if a write changes whether a DaemonSet is a node agent, and its sender lacks the
// permissions for that.
type agentCorrection int

const (
	noCorrection agentCorrection = iota
	makeOrdinary                 // add the annotation
	keepAgent                    // remove the annotation, which a rollback to an earlier revision brings back
)

// correctNodeAgent returns the correction for a write. stored is nil for a create.
func (r *Reviewer) correctNodeAgent(ctx context.Context, req *gather.Request, stored *Pod, object, old []byte) (agentCorrection, error) {
	if r.mayWriteNodeAgents == nil {
		return noCorrection, nil
	}
	correction, err := r.correctionForTeam(ctx, req, stored, object, old)
	if correction == noCorrection {
		return noCorrection, err
	}

	allowed, err := r.mayWriteNodeAgents(ctx, req.Namespace, decoded.SenderOf(ctx).User)
	if allowed || err != nil {
		return noCorrection, err
	}
	return correction, nil
}

// correctionForTeam is correctNodeAgent for a sender without cluster-wide permissions.
//
// A stored node agent stays one. Anyone who may edit it can already run code in its Pods, and an ordinary DaemonSet would lose
// its Pods on reserved nodes at once.
func (r *Reviewer) correctionForTeam(ctx context.Context, req *gather.Request, stored *Pod, object, old []byte) (agentCorrection, error) {
	if !req.IsDaemonSetTemplate() || !req.Pod.Spec.Host {
		return noCorrection, nil
	}
	isAgent, wasAgent := req.Pod.MayBeNodeAgent(), stored != nil && stored.MayBeNodeAgent()
	switch {
	case !wasAgent && isAgent:
		return makeOrdinary, nil
	case !wasAgent, isAgent && !inject.ChangesPods(req, stored, object, old):
		return noCorrection, nil
	}

	policies, err := r.pods.Policies.Current(ctx, req.Namespace)
	if err != nil {
		return noCorrection, err
	}
	switch checksEdits := policies.ChecksEditsOfNodeAgents(req.Namespace); {
	case isAgent && checksEdits:
		return makeOrdinary, nil
	case !isAgent && !checksEdits:
		return keepAgent, nil
	}
	return noCorrection, nil
}
