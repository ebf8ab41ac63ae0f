package review_test

import (
	"context"
	"testing"

	"github.com/cozystack/affinityclass/webhook/review"
)

// The API server validates a class against its CRD, so the review has nothing to reject.
func TestClass_WriteIsAllowed(t *testing.T) {
	for name, req := range map[string]*review.ClassRequest{
		"a creation": {Object: class("dc1", "dc1")},
		"a change":   {Object: class("dc1", "dc1"), Old: class("dc1", "dc2")},
	} {
		got := review.New(nil, nil, review.Options{}).Class(context.Background(), req)
		if got.Kind != review.Allowed || got.Reason != review.ClassWellFormed {
			t.Errorf("%s: %s %s: %s", name, got.Kind, got.Reason, got.Message)
		}
	}
}
