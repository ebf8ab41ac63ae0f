package webhook_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

func redisInDC1() string {
	return admissionReview("apps.cozystack.io", "v1alpha1", "redises",
		`"CREATE","object":{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Redis","metadata":{"name":"cache"},"spec":{"affinityClass":"dc1"}}`)
}

// failingLiveReads is a cached policy that cannot be confirmed.
type failingLiveReads struct{ fixed.Policies }

func (failingLiveReads) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return nil, errors.New("timeout")
}

func TestValidateApplication_DeniesOnlyWhatItConfirmed(t *testing.T) {
	s, body := newServer(releaseInDC1), strings.Replace(redisInDC1(), "dc1", "missing", 1)
	if got := decodeResponse(t, post(t, webhook.ValidateApplication(s.config), body)); got.Allowed {
		t.Errorf("got %+v, want a denial of the missing class", got)
	}
	s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), failingLiveReads{fixed.Policies{Policy: policy.New()}}, review.Options{})
	got := decodeResponse(t, post(t, webhook.ValidateApplication(s.config), body))
	if !got.Allowed || len(got.Warnings) == 0 || got.AuditAnnotations["reason"] != string(review.ClassUnreadable) {
		t.Errorf("got %+v, want it admitted with a warning and the reason %s", got, review.ClassUnreadable)
	}
}
