package webhook_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// unavailableState is a placement state that cannot be read.
type unavailableState struct{}

func (unavailableState) Read(func(*placement.Snapshot)) bool { return false }

func (unavailableState) Live(context.Context, string) (*placement.Snapshot, error) {
	return nil, errors.New("etcd is unavailable")
}

// An operator must see a failed read even if the Pod was admitted.
func TestValidatePod_LogsAndCountsToleratedReadError(t *testing.T) {
	s := newServer(releaseInDC1)
	lines := s.captureLog()
	s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policy.New()}, review.Options{State: unavailableState{}})
	pod := mutate(t, s, podWithBinary(t, `{"require_with_tag":["web"]}`))
	pod.Spec.NodeSelector, pod.Spec.SchedulingGates = nil, []corev1.PodSchedulingGate{{Name: "quota"}}
	pod.OwnerReferences = nil
	got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), podRequest(t, pod, nil)))
	if !got.Allowed || len(got.Warnings) != 1 {
		t.Errorf("got %+v", got)
	}
	for _, want := range []string{`"tolerated"="NeighboursUnreadable"`, `"error"="etcd is unavailable"`} {
		if !strings.Contains(lines.String(), want) {
			t.Errorf("the log has no %s: %s", want, lines.String())
		}
	}
	if n := s.counter(t, "affinity_require_tolerated_total", "reason=NeighboursUnreadable"); n != 1 {
		t.Errorf("counted %v tolerated Pods, want 1", n)
	}
}
