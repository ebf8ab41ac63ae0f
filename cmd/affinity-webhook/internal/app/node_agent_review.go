package app

import (
	"context"

	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"

	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// nodeAgentPermissions are the cluster-wide permissions of which the writer of a node agent needs one. Each reaches
// every node anyway: through a DaemonSet in kube-system, or by removing a taint. The operators of device plugins often
// have only those for nodes. The chart's template writtenByTeam checks the first.
var nodeAgentPermissions = []authorizationv1.ResourceAttributes{
	{Verb: "create", Group: appsv1.GroupName, Resource: "daemonsets"},
	{Verb: "update", Group: appsv1.GroupName, Resource: "daemonsets"},
	{Verb: "patch", Group: appsv1.GroupName, Resource: "daemonsets"},
	{Verb: "update", Resource: "nodes"},
	{Verb: "patch", Resource: "nodes"},
}

// nodeAgentChecker implements review.Options.MayWriteNodeAgents with SubjectAccessReviews. It has no cache, because such
// writes are rare, and the answer is stored in the DaemonSet.
type nodeAgentChecker struct {
	reviews accessReviewClient
	// acquire applies the limits on the live reads of a namespace.
	acquire func(ctx context.Context, namespace string) (release func(), err error)
}

func (c nodeAgentChecker) mayWrite(ctx context.Context, namespace string, user review.Creator) (bool, error) {
	release, err := c.acquire(ctx, namespace)
	if err != nil {
		return false, err
	}
	defer release()

	for _, permission := range nodeAgentPermissions {
		allowed, err := reviewAccess(ctx, c.reviews, webhook.User{Username: user.Username, UID: user.UID, Groups: user.Groups, Extra: user.Extra}, permission)
		if allowed || err != nil {
			return allowed, err
		}
	}
	return false, nil
}
