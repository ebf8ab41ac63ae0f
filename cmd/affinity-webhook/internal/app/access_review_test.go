package app

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/webhook"
)

// fakeAuthorizer lets each user list the given resources, and records the requests.
type fakeAuthorizer struct {
	mu       sync.Mutex
	allows   map[string][]string
	err      error
	requests []authorizationv1.SubjectAccessReviewSpec
}

func (a *fakeAuthorizer) Create(_ context.Context, review *authorizationv1.SubjectAccessReview, _ metav1.CreateOptions) (*authorizationv1.SubjectAccessReview, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.requests = append(a.requests, review.Spec)
	response := review.DeepCopy()
	response.Status.Allowed = slices.Contains(a.allows[review.Spec.User], review.Spec.ResourceAttributes.Resource)
	return response, a.err
}

func TestAccessChecker_MayListCluster(t *testing.T) {
	tests := []struct {
		name   string
		allows []string
		err    error
		want   bool
		calls  int // SubjectAccessReviews for two calls
	}{
		{"may list both", []string{"nodes", "pods"}, nil, true, 2},
		{"may list only nodes", []string{"nodes"}, nil, false, 2},
		{"may list only Pods", []string{"pods"}, nil, false, 1},
		{"an error denies and is not cached", []string{"nodes", "pods"}, errors.New("etcd is unavailable"), false, 2},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			authorizer := &fakeAuthorizer{allows: map[string][]string{"jane": tt.allows}, err: tt.err}
			a := newAccessChecker(authorizer, logr.Discard())
			for range 2 {
				if got := a.MayListCluster(t.Context(), webhook.User{Username: "jane"}); got != tt.want {
					t.Errorf("got %t", got)
				}
			}
			if len(authorizer.requests) != tt.calls {
				t.Errorf("%d SubjectAccessReviews for two calls, want %d", len(authorizer.requests), tt.calls)
			}
		})
	}
}

// Users with the same name are cached separately if any other attribute differs.
func TestAccessChecker_CachesPerUserIdentity(t *testing.T) {
	authorizer := &fakeAuthorizer{allows: map[string][]string{"jane": {"nodes", "pods"}}}
	a := newAccessChecker(authorizer, logr.Discard())
	for _, user := range []webhook.User{
		{Username: "jane"}, {Username: "jane", UID: "7"}, {Username: "jane", Groups: []string{"ops"}},
		{Username: "jane", Extra: map[string][]string{"scopes": {"none"}}}, {Username: "joe"},
	} {
		if got := a.MayListCluster(t.Context(), user); got != (user.Username == "jane") {
			t.Errorf("%+v: got %t", user, got)
		}
	}
	if len(authorizer.requests) != 9 {
		t.Errorf("%d SubjectAccessReviews, want 9: two for each jane and one for joe", len(authorizer.requests))
	}
	want := authorizationv1.SubjectAccessReviewSpec{User: "jane", Extra: map[string]authorizationv1.ExtraValue{"scopes": {"none"}},
		ResourceAttributes: &authorizationv1.ResourceAttributes{Verb: "list", Version: "v1", Resource: "nodes"}}
	if diff := cmp.Diff(want, authorizer.requests[6]); diff != "" {
		t.Errorf("SubjectAccessReview (-want +got):\n%s", diff)
	}
}
