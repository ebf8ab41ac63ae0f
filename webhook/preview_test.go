package webhook_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// oneNode is a cluster with one node in dc1. It counts the reads of its snapshot.
type oneNode struct{ reads *atomic.Int32 }

func (o oneNode) Read(f func(*placement.Snapshot)) bool {
	o.reads.Add(1)
	s := placement.NewSnapshot()
	node := &corev1.Node{}
	node.Name, node.Labels = "n1", map[string]string{"zone": "dc1"}
	node.Status.Allocatable = corev1.ResourceList{corev1.ResourcePods: resource.MustParse("9")}
	s.SetNode(node)
	f(s)
	return true
}

func (oneNode) Live(context.Context, string) (*placement.Snapshot, error) {
	return placement.NewSnapshot(), nil
}

// fakeAccess lets only "admin" list the cluster, and records the users that it was asked about.
type fakeAccess struct{ asked []webhook.User }

func (a *fakeAccess) MayListCluster(_ context.Context, user webhook.User) bool {
	a.asked = append(a.asked, user)
	return user.Username == "admin"
}

// newPreviewServer returns a server with previews enabled.
func newPreviewServer() (*server, *fakeAccess, *atomic.Int32) {
	s, a, reads := newServer(releaseInDC1), &fakeAccess{}, &atomic.Int32{}
	class := &v1alpha1.AffinityClass{}
	class.Name, class.Spec.NodeSelector = "dc1", map[string]string{"zone": "dc1"}
	s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policy.New(class)}, review.Options{State: oneNode{reads}})
	s.config.Access = a
	return s, a, reads
}

const (
	previewWithCounts = "preview: 1 of 1 nodes"
	previewWithNames  = "preview: 1 of 1 nodes; n1 (score 300)"
)

func asDryRun(body string) string {
	return strings.Replace(body, `"operation":"CREATE"`, `"operation":"CREATE","dryRun":true`, 1)
}

func asUser(user, body string) string {
	return strings.Replace(body, `"username":"jane"`, `"username":"`+user+`","uid":"7","extra":{"scopes":["a"]}`, 1)
}

func TestPreview_OnlyForAdmittedDryRunCreation(t *testing.T) {
	tests := []struct {
		name   string
		body   string
		reason string
		want   []string
	}{
		{"a dry run by an administrator", asUser("admin", asDryRun(compliantPod())), "a user who may list the cluster sees names", []string{previewWithNames}},
		{"a dry run by somebody else", asDryRun(compliantPod()), "other users see only counts", []string{previewWithCounts}},
		{"a real request", compliantPod(), "a real request gets no preview", nil},
		{"a real request by an administrator", asUser("admin", compliantPod()), "a real request causes no access check", nil},
		{"a denied dry run", asDryRun(violatingPod()), "a denied Pod gets no preview", nil},
		{"a dry run of an update", strings.Replace(strings.Replace(asDryRun(compliantPod()), "CREATE", "UPDATE", 1), `"object":`, `"oldObject":{},"object":`, 1),
			"an existing Pod gets no preview", nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s, a, reads := newPreviewServer()
			got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), tt.body))
			if diff := cmp.Diff(tt.want, got.Warnings); diff != "" {
				t.Errorf("%s (-want +got):\n%s", tt.reason, diff)
			}
			if want := int32(min(1, len(tt.want))); reads.Load() != want {
				t.Errorf("the snapshot was read %d times, want %d", reads.Load(), want)
			}
			if len(tt.want) == 0 && len(a.asked) > 0 {
				t.Errorf("unexpected access check for %v", a.asked)
			}
		})
	}
}

// In a namespace that does not deny, another webhook entry denies a Pod for reserved nodes.
func TestPreview_NoneIfDeniedForReservedNodes(t *testing.T) {
	class := &v1alpha1.AffinityClass{}
	class.Name, class.Spec.NodeSelector = "dc1", map[string]string{"zone": "dc1"}
	class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}}

	for _, tt := range []struct {
		mode, reservedNodes policy.Mode
		tolerates           string
		wantPreview         bool
	}{
		{policy.Warn, policy.Deny, "gpu", false},
		{policy.Audit, policy.Deny, "gpu", false},
		{policy.Warn, policy.Deny, "spot", true},
		{policy.Warn, policy.Warn, "gpu", true},
	} {
		policies := policy.New(class).WithNamespace("shop", policy.Namespace{Mode: tt.mode})
		config := configWith(policies, releaseInDC1, review.Options{State: oneNode{&atomic.Int32{}}, ReservedNodes: tt.reservedNodes})
		config.Access, config.ReservedNodes = &fakeAccess{}, tt.reservedNodes
		body := asDryRun(fmt.Sprintf(podReview, "", `,"tolerations":[{"key":"`+tt.tolerates+`"}]`))

		got := decodeResponse(t, post(t, webhook.ValidatePod(config, tt.mode), body))
		other := decodeResponse(t, post(t, webhook.ValidateReservedNodes(config, tt.reservedNodes), body))

		if slices.Contains(got.Warnings, previewWithCounts) != tt.wantPreview || other.Allowed != tt.wantPreview {
			t.Errorf("%+v: got the warnings %q, and the other entry admits the Pod: %t", tt, got.Warnings, other.Allowed)
		}

		// A workload is admitted, so its preview says that it gets no Pod.
		lines := config.Reviewer.Preview(&review.Draft{Namespace: "shop", Workload: fmt.Appendf(nil,
			`{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web"},"spec":{"template":{"metadata":{},"spec":{"containers":[{"name":"c"}],"tolerations":[{"key":%q}]}}}}`, tt.tolerates)})
		if len(lines) == 0 || strings.HasPrefix(lines[0], "preview: no Pod would be created") == tt.wantPreview {
			t.Errorf("%+v: a Deployment got the preview %q", tt, lines)
		}
	}
}

func TestPreview_ChangesOnlyWarnings(t *testing.T) {
	for _, body := range []string{asDryRun(compliantPod()), asDryRun(violatingPod())} {
		s, _, _ := newPreviewServer()
		with := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), body))
		s.config.Access = nil
		without := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), body))
		with.Warnings = nil
		if diff := cmp.Diff(without, with); diff != "" {
			t.Errorf("(-without a preview +with one):\n%s", diff)
		}
	}
}

func TestPreview_PassesAllUserAttributes(t *testing.T) {
	s, a, _ := newPreviewServer()
	decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), asUser("admin", asDryRun(compliantPod()))))
	want := []webhook.User{{Username: "admin", UID: "7", Groups: []string{"system:authenticated"}, Extra: map[string][]string{"scopes": {"a"}}}}
	if diff := cmp.Diff(want, a.asked); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestPreview_Workloads(t *testing.T) {
	for resource, kind := range map[string]string{
		"apps/deployments": "Deployment", "apps/replicasets": "ReplicaSet", "apps/statefulsets": "StatefulSet", "apps/daemonsets": "DaemonSet", "batch/jobs": "Job",
	} {
		group, plural, _ := strings.Cut(resource, "/")
		body := fmt.Sprintf(`{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1","dryRun":%%t,
"resource":{"group":%q,"version":"v1","resource":%q},"namespace":"shop","operation":"UPDATE","userInfo":{"username":"admin"},
"object":{"apiVersion":"%s/v1","kind":%q,"metadata":{"name":"web"},"spec":{"template":{"metadata":{},"spec":{"containers":[{"name":"c"}]}}}}}}`, group, plural, group, kind)
		s, _, _ := newPreviewServer()
		handler := webhook.ValidateWorkload(s.config, policy.Deny)
		previewed := func(dryRun bool) bool {
			got := decodeResponse(t, post(t, handler, fmt.Sprintf(body, dryRun)))
			return got.Allowed && slices.ContainsFunc(got.Warnings, func(text string) bool { return strings.HasPrefix(text, "preview: 1 of 1 nodes") })
		}
		if !previewed(true) || previewed(false) {
			t.Errorf("%s: in a dry run a preview: %t, in a real request: %t", kind, previewed(true), previewed(false))
		}
	}
}

// busyState never grants access to its snapshot, and records the namespaces that asked.
type busyState struct {
	oneNode
	asked *[]string
}

func (q busyState) ReadFor(done <-chan struct{}, namespace string, _ func(*placement.Snapshot)) bool {
	*q.asked = append(*q.asked, namespace)
	<-done
	return false
}

func (busyState) Live(ctx context.Context, _ string) (*placement.Snapshot, error) {
	return nil, ctx.Err()
}

// Other reviews may queue behind a preview, so it must give up in time for them to finish.
func TestPreview_WaitsForSnapshotAtMostOneSecond(t *testing.T) {
	requiring := strings.Replace(costlyNeighbours(t)[1].body, listOf(5000, `{"matchExpressions":[`+invalidRequirement+`]}`), "[]", 1)
	synctest.Test(t, func(t *testing.T) {
		var asked []string
		config := configWith(restrictedPolicy(), releaseInDC1, review.Options{State: busyState{oneNode{&atomic.Int32{}}, &asked}})
		config.Access = &fakeAccess{}
		h, start := webhook.ValidatePod(config, policy.Deny), time.Now()
		if got := decodeResponse(t, post(t, h, asDryRun(compliantPod()))); !strings.Contains(fmt.Sprint(got.Warnings), "try again") || time.Since(start) != time.Second {
			t.Errorf("after %s: %q", time.Since(start), got.Warnings)
		}
		if got := decodeResponse(t, post(t, h, requiring)); got.Allowed || fmt.Sprint(asked) != "[shop tenant-a]" {
			t.Errorf("queued for namespaces %s: %+v", asked, got)
		}
	})
}

// panickingState panics when it is read.
type panickingState struct{ oneNode }

func (panickingState) Read(func(*placement.Snapshot)) bool { panic("bug") }

// An admitted dry run stays admitted if its preview panics or there is no time for one.
func TestPreview_FailureDoesNotDeny(t *testing.T) {
	slow := func(ref lineage.Ref) (*lineage.Object, error) {
		time.Sleep(1100 * time.Millisecond)
		return releaseInDC1(ref)
	}
	tests := []struct {
		name   string
		state  review.State
		get    getter
		want   string
		failed float64
	}{
		{"a preview that panics", panickingState{oneNode{&atomic.Int32{}}}, releaseInDC1, "preview: skipped: internal error in the affinity webhook", 1},
		{"a review that took most of its time", oneNode{&atomic.Int32{}}, slow, "preview: skipped: too little time left before the admission deadline", 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newServer(tt.get)
				class := &v1alpha1.AffinityClass{}
				class.Name, class.Spec.NodeSelector = "dc1", map[string]string{"zone": "dc1"}
				s.config.Reviewer = review.New(review.Files(tt.get), fixed.Policies{Policy: policy.New(class)}, review.Options{State: tt.state})
				s.config.Access, s.config.Limits.Deadline = &fakeAccess{}, 1600*time.Millisecond
				got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), asDryRun(compliantPod())))
				if !got.Allowed {
					t.Errorf("the dry run was denied: %v", got.Result)
				}
				if diff := cmp.Diff([]string{tt.want}, got.Warnings); diff != "" {
					t.Errorf("(-want +got):\n%s", diff)
				}
				if n := s.counter(t, "affinity_review_failed_total", "why=preview"); n != tt.failed {
					t.Errorf("counted %v failed previews, want %v", n, tt.failed)
				}
			})
		})
	}
}

// A preview decodes the whole Pod once, so it should copy a long string only once more than a real
// request does.
func TestPreview_DecodesThePodOnce(t *testing.T) {
	const long = 4 << 20
	body := asUser("admin", asDryRun(strings.Replace(compliantPod(), `"name":"c"`, `"name":"c","env":[{"name":"a","value":"`+strings.Repeat("v", long)+`"}]`, 1)))
	copies := func(body string) float64 {
		s, _, _ := newPreviewServer()
		handler := webhook.ValidatePod(s.config, policy.Deny)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		decodeResponse(t, post(t, handler, body))
		runtime.ReadMemStats(&after)
		return float64(after.TotalAlloc-before.TotalAlloc) / long
	}
	without := copies(strings.Replace(body, `"dryRun":true`, `"dryRun":false`, 1))
	if more := copies(body) - without; more > 1.2 {
		t.Errorf("a preview copies a long text of the Pod %.1f times, want once", more)
	}
}
