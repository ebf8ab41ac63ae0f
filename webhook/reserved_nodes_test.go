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
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

func reservedClass() *v1alpha1.AffinityClass {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "gpu"}}
	class.Spec.NodeSelector = map[string]string{"pool": "gpu"}
	class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}}
	return class
}

// forReservedNodes returns the spec of a Pod that selects and tolerates the nodes of reservedClass.
func forReservedNodes() corev1.PodSpec {
	return corev1.PodSpec{NodeSelector: reservedClass().Spec.NodeSelector, Tolerations: []corev1.Toleration{{Key: "gpu", Operator: corev1.TolerationOpExists}}}
}

// The cache has an exclusive class and no governed namespace. A fake client stands in for the API server.
func TestValidateReservedNodes_ReadsLiveOnlyBeforeDenial(t *testing.T) {
	class := reservedClass()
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
	class := reservedClass()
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

// ValidatePod gives up on slow owners and admits the Pod in warn mode, so the call for reserved nodes must not wait for them.
func TestValidateReservedNodes_DeniesDespiteSlowOwners(t *testing.T) {
	pod := podOfRelease(nil)
	pod.Spec = forReservedNodes()
	for name, handler := range map[string]func(webhook.Config) http.Handler{
		"open entry": inMode(webhook.ValidateReservedNodes, policy.Deny), "closed entry": webhook.ValidateReservedNodesClosed,
	} {
		config := configWith(shopIn(policy.Warn), releaseInDC1, review.Options{})
		config.Reviewer = review.New(review.Files(hangingOwners{}), contextPolicies{fixed.Policies{Policy: shopIn(policy.Warn)}}, review.Options{})
		if got := outcomeOf(t, post(t, handler(config), podRequest(t, pod, nil))); got != "403" {
			t.Errorf("%s: got %s, want 403", name, got)
		}
	}
}

// hangingOwners answers no read before its deadline.
type hangingOwners struct{}

func (hangingOwners) Get(ctx context.Context, _ lineage.Ref) (*lineage.Object, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// contextPolicies fails a live read after its deadline, as a client does.
type contextPolicies struct{ fixed.Policies }

func (p contextPolicies) Live(ctx context.Context, _ string, _ []string) (*policy.Snapshot, error) {
	return p.Policy, ctx.Err()
}

// The API server does not send a node agent to the handlers for reserved nodes, so ValidatePod must report it.
func TestValidatePod_WarnsUnlessTheCallForReservedNodesReports(t *testing.T) {
	intruder := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "p"}, Spec: forReservedNodes()}
	before := intruder.DeepCopy()
	before.Spec.Tolerations = nil
	agent := intruder.DeepCopy()
	agent.Spec.HostNetwork = true
	agent.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "DaemonSet", Name: "agent", UID: "d"}}
	byController := func(body string) string { return strings.Replace(body, "jane", policy.ControllerManagerUser, 1) }
	daemonSet := func(ref lineage.Ref) (*lineage.Object, error) {
		return &lineage.Object{GroupKind: decoded.DaemonSetKind, Namespace: ref.Namespace, Name: ref.Name, UID: ref.UID}, nil
	}

	for name, tt := range map[string]struct {
		reservedNodes policy.Mode
		body          string
		wantsWarning  bool
	}{
		"a new Pod":                {policy.Deny, podRequest(t, intruder, nil), false},
		"an added toleration":      {policy.Deny, podRequest(t, intruder, before), false},
		"a forged node agent":      {policy.Deny, podRequest(t, agent, nil), false},
		"a node agent":             {policy.Deny, byController(podRequest(t, agent, nil)), true},
		"reservedNodes only warns": {policy.Warn, podRequest(t, intruder, nil), false},
		"reservedNodes is off":     {"", podRequest(t, intruder, nil), true},
	} {
		config := configWith(shopIn(policy.Warn), daemonSet, review.Options{})
		config.ReservedNodes = tt.reservedNodes
		got := decodeResponse(t, post(t, webhook.ValidatePod(config, policy.Warn), tt.body))
		if !got.Allowed || len(got.Warnings) > 0 != tt.wantsWarning {
			t.Errorf("%s: allowed=%t with the warnings %q", name, got.Allowed, got.Warnings)
		}
	}
}

// The API server sends a Pod to ValidatePod, and to one of the handlers for reserved nodes.
func TestReservedNodes_ViolationIsReportedOnce(t *testing.T) {
	body := podRequest(t, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "p"}, Spec: forReservedNodes()}, nil)
	for name, tt := range map[string]struct {
		reservedNodes policy.Mode
		second        func(webhook.Config) http.Handler
	}{
		"open entry":   {policy.Deny, inMode(webhook.ValidateReservedNodes, policy.Deny)},
		"closed entry": {policy.Deny, webhook.ValidateReservedNodesClosed},
		"warn mode":    {policy.Warn, inMode(webhook.ValidateReservedNodes, policy.Warn)},
	} {
		s := newServer(releaseInDC1)
		s.config.Reviewer = configWith(shopIn(policy.Standard), releaseInDC1, review.Options{}).Reviewer
		s.config.ReservedNodes = tt.reservedNodes
		post(t, webhook.ValidatePod(s.config, policy.Warn), body)
		post(t, tt.second(s.config), body)
		if counted := s.counter(t, "affinity_review_total"); counted != 1 || len(s.recorder.messages) != 1 {
			t.Errorf("%s: counted %v reviews, with the Events %q", name, counted, s.recorder.messages)
		}
	}
}
