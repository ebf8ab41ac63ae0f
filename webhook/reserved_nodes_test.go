package webhook_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The cache has an exclusive class and no governed namespace. A fake client stands in for the API server.
func TestValidateReservedNodes_ReadsLiveOnlyBeforeDenial(t *testing.T) {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "gpu"}}
	class.Spec.NodeSelector = map[string]string{"pool": "gpu"}
	class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}}
	cached := state.New(state.Options{})
	if err := cached.Set(state.AffinityClass, class); err != nil {
		t.Fatal(err)
	}
	warn, open, closed := inMode(webhook.ValidateReservedNodes, policy.Warn), inMode(webhook.ValidateReservedNodes, policy.Deny), webhook.ValidateReservedNodesClosed
	down := errors.New("the API server is down")

	type result struct{ allowed, warned, readLive bool }
	for name, tc := range map[string]struct {
		handler     func(webhook.Config) http.Handler
		tolerates   string
		justGranted bool
		readErr     error
		want        result
	}{
		"another taint":              {closed, "spot", false, nil, result{allowed: true}},
		"warn mode":                  {warn, "gpu", false, nil, result{allowed: true, warned: true}},
		"open entry":                 {open, "gpu", false, nil, result{readLive: true}},
		"closed entry":               {closed, "gpu", false, nil, result{readLive: true}},
		"a grant that is not cached": {closed, "gpu", true, nil, result{allowed: true, readLive: true}},
		"open entry, undetermined":   {open, "gpu", false, down, result{allowed: true, warned: true, readLive: true}},
		"closed entry, undetermined": {closed, "gpu", false, down, result{readLive: true}},
	} {
		t.Run(name, func(t *testing.T) {
			var readLive atomic.Bool
			getNamespace := func(_ context.Context, _ client.WithWatch, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
				readLive.Store(true)
				into.SetName(key.Name)
				if tc.justGranted {
					into.SetLabels(map[string]string{policy.EnforceLabel: "audit"})
					into.SetAnnotations(map[string]string{policy.AllowedClassesAnnotation: "gpu"})
				}
				return tc.readErr
			}
			live := fake.NewClientBuilder().WithScheme(state.Scheme()).WithObjects(class.DeepCopy()).WithInterceptorFuncs(interceptor.Funcs{Get: getNamespace}).Build()
			config := configWith(policy.New(), releaseInDC1, review.Options{})
			config.Reviewer = review.New(review.Files(getter(releaseInDC1)), feed.NewPolicies(cached, live), review.Options{})

			// The Pod violates the class of its release, which these paths must ignore.
			response := decodeResponse(t, post(t, tc.handler(config), fmt.Sprintf(podReview, "", `,"tolerations":[{"key":"`+tc.tolerates+`"}]`)))
			if got := (result{response.Allowed, len(response.Warnings) > 0, readLive.Load()}); got != tc.want {
				t.Errorf("got %+v, want %+v: %v", got, tc.want, response)
			}
		})
	}
}

// The rule for reserved nodes denies a Pod even if its owners cannot be read in time.
func TestValidateReservedNodes_RecordsEventOnUnreadOwner(t *testing.T) {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "gpu"}}
	class.Spec.NodeSelector = map[string]string{"pool": "gpu"}
	class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}}
	timesOut := func(lineage.Ref) (*lineage.Object, error) { return nil, context.DeadlineExceeded }
	pod := fmt.Sprintf(podReview, "", `,"tolerations":[{"key":"gpu","operator":"Exists"}]`)

	for user, want := range map[string]string{
		"system:serviceaccount:kube-system:replicaset-controller": "ReplicaSet shop/db ClassReserved",
		"jane": "",
	} {
		events := &recorder{}
		config := configWith(policy.New(class), timesOut, review.Options{})
		config.Recorder = events
		body := strings.NewReplacer("jane", user, "helm.toolkit.fluxcd.io/v2", "apps/v1", "HelmRelease", "ReplicaSet").Replace(pod)

		response := decodeResponse(t, post(t, webhook.ValidateReservedNodes(config, policy.Deny), body))
		if got := strings.Join(events.targets, ","); response.Allowed || got != want {
			t.Errorf("%s: allowed=%t with an Event on %q, want a denial and %q", user, response.Allowed, got, want)
		}
	}
}
