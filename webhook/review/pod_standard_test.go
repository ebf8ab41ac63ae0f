package review_test

import (
	"errors"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Package decide tests the rule of standard mode. These cases are about its reads.
func TestPod_StandardModeConfirmsDenials(t *testing.T) {
	withoutClass := policy.New().WithNamespace("shop", policy.Namespace{Mode: policy.Standard, Unlabelled: true})
	withClass := withoutClass.With(class("dc1", "dc1"))
	labelled := policy.New().WithNamespace("shop", policy.Namespace{Mode: policy.Warn})
	timeout := errors.New("timeout")

	ownerIsGone := func(r *review.Request) {
		r.Pod.Metadata.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: "gone", UID: "gone", Controller: new(true)}}
	}

	for name, tt := range map[string]struct {
		cached, live *policy.Snapshot
		liveErr      error
		change       func(*review.Request)
		want         review.Kind
	}{
		"the class is missing":                        {cached: withoutClass, live: withoutClass, want: review.Denied},
		"the class is new":                            {cached: withoutClass, live: withClass, want: review.Allowed},
		"the class is new, and the owner is gone":     {cached: withoutClass, live: withClass, change: ownerIsGone, want: review.Warned},
		"the class is missing, and the owner is gone": {cached: withoutClass, live: withoutClass, change: ownerIsGone, want: review.Denied},
		"the label warn is new":                       {cached: withoutClass, live: labelled, want: review.Warned},
		"the confirming read fails":                   {cached: withoutClass, liveErr: timeout, want: review.Unknown},
		"it fails under the label warn":               {cached: labelled, liveErr: timeout, want: review.Warned},
		"it fails for a Pod that the cache admits":    {cached: withClass, liveErr: timeout, change: ownerIsGone, want: review.Warned},
	} {
		t.Run(name, func(t *testing.T) {
			w := &world{classes: tt.cached, liveClasses: tt.live, liveClassesErr: tt.liveErr}
			reviewer := review.New(w.begin, w, review.Options{Deployers: w})

			req := &review.Request{Namespace: "shop", Mode: policy.Warn}
			req.Pod.Metadata.Annotations = map[string]string{policy.ClassAnnotation: "dc1"}
			req.Pod.Spec.NodeSelector = map[string]string{"zone": "dc1", "disk": "ssd"}
			if tt.change != nil {
				tt.change(req)
			}
			if got := reviewer.Pod(t.Context(), req); got.Kind != tt.want {
				t.Errorf("got %s (%s): %s; want %s", got.Kind, got.Reason, got.Message, tt.want)
			}
		})
	}
}
