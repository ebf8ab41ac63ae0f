package webhook_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The results of outcomeOf, apart from a status code.
const (
	isAdmitted = "admitted"
	isDeferred = "left to the API server"
)

func outcomeOf(t *testing.T, w *httptest.ResponseRecorder) string {
	t.Helper()
	if w.Code != http.StatusOK {
		return isDeferred
	}
	if got := decodeResponse(t, w); !got.Allowed {
		return fmt.Sprint(got.Result.Code)
	}
	return isAdmitted
}

// shopIn returns a policy with the reserved class gpu, in which the namespace shop has a mode.
func shopIn(mode policy.Mode) *policy.Snapshot {
	return policy.New(reservedClass()).WithNamespace("shop", policy.Namespace{Mode: mode, Unlabelled: mode == policy.Standard})
}

// unreadablePolicy fails every read.
type unreadablePolicy struct{ failingLiveReads }

func (unreadablePolicy) Current(context.Context, string) (*policy.Snapshot, error) {
	return nil, context.DeadlineExceeded
}

func TestPodHandlers_AdmitNoUnevaluatedPodWherePodsWait(t *testing.T) {
	for name, handler := range map[string]func(webhook.Config) http.Handler{
		"mutate":         inMode(webhook.MutatePod, policy.Warn),
		"validate":       inMode(webhook.ValidatePod, policy.Warn),
		"reserved nodes": inMode(webhook.ValidateReservedNodes, policy.Deny),
	} {
		for _, f := range faults() {
			t.Run(name+"/"+f.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newServer(releaseInDC1)
					s.config.WaitsForServer = func(string) bool { return true }
					want := isDeferred
					if f.deniedWith != 0 && f.why != "overload" {
						want = fmt.Sprint(f.deniedWith)
					}
					if got := outcomeOf(t, f.send(t, s, handler, podWith("", ""))); got != want {
						t.Errorf("got %s, want %s", got, want)
					}
				})
			})
		}
	}
}

// If the server admitted the update unchanged, the API server would call it invalid, and a forced apply would delete the Pod.
func TestRestorePod_LeavesOverloadToTheAPIServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(releaseInDC1)
		s.config.Limits.Concurrent = 1
		occupy(t, s, "other")
		if got := outcomeOf(t, post(t, webhook.RestorePod(s.config), podRequest(t, podOfRelease(nil), podOfRelease(nil)))); got != isDeferred {
			t.Errorf("got %s", got)
		}
	})
}

func TestValidatePod_FailedReadRejectsAMarkedPod(t *testing.T) {
	podWithEdit := func(edit func(*corev1.Pod)) *corev1.Pod {
		pod := podOfRelease(map[string]string{review.MarkAnnotation: "true"})
		edit(pod)
		return pod
	}
	var (
		marked   = podWithEdit(func(*corev1.Pod) {})
		unmarked = podOfRelease(nil)
		labelled = podWithEdit(func(p *corev1.Pod) {
			p.Annotations, p.Labels = nil, map[string]string{"webhook." + review.MarkAnnotation: "true"}
		})
		gated        = podWithEdit(func(p *corev1.Pod) { p.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "queue"}} })
		copiesVolume = podWithEdit(func(p *corev1.Pod) { p.OwnerReferences[0].APIVersion = "velero.io/v1" })
		restored     = podWithEdit(func(p *corev1.Pod) { p.Labels = map[string]string{affinityclass.RestoreLabel: "r"} })
		plain        = podWithEdit(func(p *corev1.Pod) { p.OwnerReferences = nil })
		pinned       = podWithEdit(func(p *corev1.Pod) { p.OwnerReferences, p.Spec.NodeName = nil, "unread" })
		standard     = fixed.Policies{Policy: shopIn(policy.Standard)}
	)

	for name, tt := range map[string]struct {
		pod, old   *corev1.Pod
		policies   review.Policies
		neverWaits bool
		want       string
	}{
		"an owner":                    {pod: marked, policies: standard, want: "503"},
		"marked by the label":         {pod: labelled, policies: standard, want: "503"},
		"the last gate goes":          {pod: marked, old: gated, policies: standard, want: "503"},
		"the mark goes with the gate": {pod: unmarked, old: gated, policies: standard, want: "503"},
		"a pinned node":               {pod: pinned, policies: standard, want: "503"},

		"the mode is not known": {pod: plain, policies: unreadablePolicy{}, want: isDeferred},
		"it may copy a volume":  {pod: copiesVolume, policies: standard, want: isDeferred},
		"it may be restored":    {pod: restored, policies: standard, want: isDeferred},

		"no read fails":          {pod: plain, policies: standard, want: isAdmitted},
		"the server may need it": {pod: unmarked, policies: standard, want: isAdmitted},
		"warn mode":              {pod: marked, policies: fixed.Policies{Policy: shopIn(policy.Warn)}, want: isAdmitted},
		"without waitForServer":  {pod: marked, policies: standard, neverWaits: true, want: isAdmitted},
	} {
		t.Run(name, func(t *testing.T) {
			timesOut := getter(func(lineage.Ref) (*lineage.Object, error) { return nil, context.DeadlineExceeded })
			config := newServer(timesOut).config
			config.ReservedNodes = policy.Deny
			config.WaitsForServer = func(string) bool { return !tt.neverWaits }
			config.Reviewer = review.New(review.Files(timesOut), tt.policies, review.Options{
				State:    review.NotAsked{},
				ReadNode: func(context.Context, string, string) (*corev1.Node, error) { return nil, context.DeadlineExceeded },
			})

			w := post(t, webhook.ValidatePod(config, policy.Warn), podRequest(t, tt.pod, tt.old))
			if got := outcomeOf(t, w); got != tt.want {
				t.Errorf("got %s, want %s: %s", got, tt.want, w.Body)
			}
		})
	}
}

func TestValidatePod_PathOfWarnModeServesAuditMode(t *testing.T) {
	for mode, wantsWarning := range map[policy.Mode]bool{policy.Warn: true, policy.Audit: false} {
		config := configWith(shopIn(mode), releaseInDC1, review.Options{})
		pod := podOfRelease(map[string]string{policy.ClassAnnotation: "gpu"})
		pod.OwnerReferences = nil
		got := decodeResponse(t, post(t, webhook.ValidatePod(config, policy.Warn), podRequest(t, pod, nil)))
		if !got.Allowed || len(got.Warnings) > 0 != wantsWarning {
			t.Errorf("%s: allowed=%t with the warnings %q", mode, got.Allowed, got.Warnings)
		}
	}
}

func TestRestorePod_DeniesAPodThatIsTooLarge(t *testing.T) {
	huge := podOfRelease(nil)
	huge.Spec.Tolerations = make([]corev1.Toleration, 20_000)
	if got := outcomeOf(t, post(t, webhook.RestorePod(newServer(releaseInDC1).config), podRequest(t, huge, huge))); got != "413" {
		t.Errorf("got %s", got)
	}
}

// The chart changes the path at once, and the replicas later.
func TestValidatePod_ReplicaInDenyModeServesStandardMode(t *testing.T) {
	pod := &corev1.Pod{}
	pod.Name, pod.Annotations = "typo", map[string]string{policy.ClassAnnotation: "missing"}
	for isUnlabelled, want := range map[bool]string{true: "409", false: isAdmitted} {
		stale := policy.New().WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Unlabelled: isUnlabelled})
		handler := webhook.ValidatePod(configWith(stale, releaseInDC1, review.Options{}), policy.Warn)
		if got := outcomeOf(t, post(t, handler, podRequest(t, pod, nil))); got != want {
			t.Errorf("Unlabelled is %t: got %s, want %s", isUnlabelled, got, want)
		}
	}
}
