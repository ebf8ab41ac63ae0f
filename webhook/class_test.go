package webhook_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// fakeReferrers returns a fixed list of the users of a class.
type fakeReferrers struct {
	names []string
	total int
	err   error
}

func (r fakeReferrers) Referrers(context.Context, string, int) ([]string, int, error) {
	return r.names, r.total, r.err
}

const classReview = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1",
"resource":{"group":"cozystack.io","version":"v1alpha1","resource":"affinityclasses"},"operation":"%s","userInfo":{"username":"jane"},%s}}`

func TestValidateClass_DeniesOnlyDeletionInUse(t *testing.T) {
	class := func(zone string) string {
		return `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"dc1"},"spec":{"nodeSelector":{"zone":"` + zone + `"}}}`
	}
	used := fakeReferrers{names: []string{"HelmRelease shop/a", "HelmRelease shop/b"}, total: 7}
	for _, tt := range []struct {
		name, body string
		who        fakeReferrers
		code       int32
		message    string
	}{
		{"a valid class", fmt.Sprintf(classReview, "CREATE", `"object":`+class("dc1")), used, 0, ""},
		{"a deletion while it is used", fmt.Sprintf(classReview, "DELETE", `"object":null,"oldObject":`+class("dc1")), used, 409,
			"HelmRelease shop/a, HelmRelease shop/b and 5 more"},
		{"a deletion of an unused one", fmt.Sprintf(classReview, "DELETE", `"object":null,"oldObject":`+class("dc1")), fakeReferrers{}, 0, ""},
		{"a deletion when its users cannot be read", fmt.Sprintf(classReview, "DELETE", `"object":null,"oldObject":`+class("dc1")), fakeReferrers{err: context.DeadlineExceeded}, 503, "AffinityClass dc1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newServer(releaseInDC1)
			s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policy.New(&v1alpha1.AffinityClass{})}, review.Options{Referrers: tt.who})
			got := decodeResponse(t, post(t, webhook.ValidateClass(s.config), tt.body))
			if got.Allowed != (tt.code == 0) {
				t.Fatalf("got %+v", got)
			}
			if !got.Allowed && (got.Result.Code != tt.code || !strings.Contains(got.Result.Message, tt.message)) {
				t.Errorf("got %d %s", got.Result.Code, got.Result.Message)
			}
		})
	}
}

func TestValidateClass_DeletionWarnsAboutWorkloads(t *testing.T) {
	body := fmt.Sprintf(classReview, "DELETE", `"object":null,"oldObject":{"metadata":{"name":"dc1"}}`)
	for _, tt := range []struct {
		workloads, pods int
		err             error
		warning         string
	}{
		{0, 0, nil, ""},
		{2, 9, nil, "by 9 Pods of 2 workloads,"},
		{1, 1, context.DeadlineExceeded, "by at least 1 Pod of 1 workload,"},
		{0, 0, context.DeadlineExceeded, "could not determine"},
	} {
		s := newServer(releaseInDC1)
		s.config.Reviewer = review.New(nil, nil, review.Options{Referrers: fakeReferrers{}})
		s.config.CountClassUsers = func(context.Context, string) (int, int, error) { return tt.workloads, tt.pods, tt.err }
		got := decodeResponse(t, post(t, webhook.ValidateClass(s.config), body))
		if text := strings.Join(got.Warnings, "\n"); !got.Allowed || !strings.Contains(text, tt.warning) || (text == "") != (tt.warning == "") {
			t.Errorf("%+v: got %+v", tt, got)
		}
	}
}
