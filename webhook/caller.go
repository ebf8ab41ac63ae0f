package webhook

import (
	"context"
	"net/http"

	"github.com/cozystack/affinityclass/webhook/review"
)

// This file decides which names a response may contain.
//
// The caller chooses the whole request, including its user, its namespace and its old object, and by default any Pod
// can reach the port. So only a response to an authenticated caller lists nodes, Pods, workloads, volumes or namespaces.
// Other callers get counts, and the affinityctl command that lists the objects with the user's own permissions.
//
// The decision is made for each request, because a server that requires client certificates can exempt some paths. A
// NetworkPolicy does not count, because the server cannot tell whether it is enforced.

// Access checks the permissions of a user. Its method must return when ctx ends.
type Access interface {
	// MayListCluster reports whether the user may list all nodes and Pods. It returns false if that
	// cannot be determined.
	MayListCluster(ctx context.Context, user User) bool
}

// User is the sender of a request, with every attribute that the API server uses for authorization.
type User struct {
	Username string              `json:"username"`
	UID      string              `json:"uid"`
	Groups   []string            `json:"groups"`
	Extra    map[string][]string `json:"extra"`
}

type authenticatedKey struct{}

// requestContext returns the context of an HTTP request, which records whether its caller is authenticated.
func (c *Config) requestContext(r *http.Request) context.Context {
	if c.IsAuthenticated == nil || !c.IsAuthenticated(r) {
		return r.Context()
	}
	return context.WithValue(r.Context(), authenticatedKey{}, true)
}

// hidesNames reports whether the response must leave out the names of the objects that a write affects. If the caller
// is authenticated, the API server has already authorized the user to make that write.
func hidesNames(ctx context.Context) bool { return ctx.Value(authenticatedKey{}) == nil }

// previewDetail returns how much a dry run may show of the nodes and Pods of the whole cluster. Without
// authentication, an admin and a tenant look alike, and both get scores.
func (c *Config) previewDetail(ctx context.Context, user User) review.PreviewDetail {
	switch {
	case hidesNames(ctx):
		return review.PreviewScores
	case c.Access != nil && c.Access.MayListCluster(ctx, user):
		return review.PreviewNames
	default:
		return review.PreviewCounts
	}
}
