package app

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	authorizationv1 "k8s.io/api/authorization/v1"

	"github.com/cozystack/affinityclass/webhook/review"
)

func acquireAtOnce(context.Context, string) (func(), error) { return func() {}, nil }

func TestAdminChecker_CachesOnlyAdmins(t *testing.T) {
	authorizer := &fakeAuthorizer{}
	checker := newAdminChecker(authorizer, acquireAtOnce, logr.Discard())
	velero := review.Creator{Username: "velero", UID: "7", Groups: []string{"backup"}, Extra: map[string][]string{"scopes": {"all"}}}
	otherToken := velero
	otherToken.Extra = nil
	granted := map[string][]string{"velero": {"affinityclasses"}}

	for _, step := range []struct {
		name   string
		user   review.Creator
		allows map[string][]string
		err    error
		want   bool
	}{
		{name: "before the grant", user: velero},
		{name: "a failed review", user: velero, allows: granted, err: errors.New("etcd is unavailable")},
		{name: "right after the grant", user: velero, allows: granted, want: true},
		{name: "from the cache", user: velero, want: true},
		{name: "another token", user: otherToken},
	} {
		authorizer.allows, authorizer.err = step.allows, step.err
		if got := checker.isAdmin(t.Context(), "shop", step.user); got != step.want {
			t.Errorf("%s: got %t", step.name, got)
		}
	}

	want := authorizationv1.SubjectAccessReviewSpec{
		User: "velero", UID: "7", Groups: []string{"backup"}, Extra: map[string]authorizationv1.ExtraValue{"scopes": {"all"}},
		ResourceAttributes: &authorizationv1.ResourceAttributes{Verb: "create", Group: "cozystack.io", Resource: "affinityclasses"},
	}
	if diff := cmp.Diff(want, authorizer.requests[0]); diff != "" {
		t.Errorf("SubjectAccessReview (-want +got):\n%s", diff)
	}
}

func TestAdminChecker_LateAnswerServesTheNextRequest(t *testing.T) {
	authorizer := &fakeAuthorizer{allows: map[string][]string{"velero": {"affinityclasses"}}}
	acquireSlowly := func(ctx context.Context, namespace string) (func(), error) {
		time.Sleep(2500 * time.Millisecond)
		return acquireAtOnce(ctx, namespace)
	}
	checker := newAdminChecker(authorizer, acquireSlowly, logr.Discard())
	velero := review.Creator{Username: "velero"}

	synctest.Test(t, func(t *testing.T) { // time is simulated
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		began := time.Now()
		if got := checker.isAdmin(ctx, "shop", velero); got || time.Since(began) != 1500*time.Millisecond {
			t.Errorf("got %t after %s, want false after half of the deadline", got, time.Since(began))
		}

		<-ctx.Done()
		if !checker.isAdmin(t.Context(), "shop", velero) || len(authorizer.requests) != 1 {
			t.Errorf("the next request did not use the answer, after %d reviews", len(authorizer.requests))
		}
	})
}
