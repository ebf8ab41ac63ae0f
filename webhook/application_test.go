package webhook_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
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

func TestValidateTenant_MalformedSpec(t *testing.T) {
	const (
		malformed = `{"metadata":{"name":"b"},"spec":{"allowedAffinityClasses":"dc1"}}`
		valid     = `{"metadata":{"name":"b"},"spec":{"allowedAffinityClasses":["dc1"]}}`
	)
	for _, tt := range []struct {
		name, request string
		allowed       bool
	}{
		{"cannot be written", `"UPDATE","object":` + malformed + `,"oldObject":` + valid, false},
		{"can be fixed", `"UPDATE","object":` + valid + `,"oldObject":` + malformed, true},
		{"can be deleted", `"DELETE","oldObject":` + malformed, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			config := configWith(restrictedPolicy(), releaseInDC1, review.Options{Subtenants: noSubtenants{}})
			got := decodeResponse(t, post(t, webhook.ValidateTenant(config), admissionReview("apps.cozystack.io", "v1alpha1", "tenants", tt.request)))
			if got.Allowed != tt.allowed || !tt.allowed && got.Result.Code != http.StatusBadRequest {
				t.Errorf("got %+v, want allowed=%t", got, tt.allowed)
			}
		})
	}
}

type noSubtenants struct{}

func (noSubtenants) Subtenants(context.Context, string, int) ([]string, int, error) {
	return nil, 0, nil
}
