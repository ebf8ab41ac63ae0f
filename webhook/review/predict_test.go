package review_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestPredict_WithoutWebhook(t *testing.T) {
	pod := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app"}}}}
	got := review.Predict(pod, nil, state.New(state.Options{}), nil)
	if got.Rejected != "" || got.Verdict.Kind != "" {
		t.Errorf("got the rejection %q and the verdict %q, want neither", got.Rejected, got.Verdict.Kind)
	}
}
