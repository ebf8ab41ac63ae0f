package webhook_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// getter resolves every owner reference with one function.
type getter func(lineage.Ref) (*lineage.Object, error)

func (g getter) Get(_ context.Context, ref lineage.Ref) (*lineage.Object, error) { return g(ref) }

type recorder struct {
	sync.Mutex
	messages []string
	targets  []string // of the Events: kind, namespace/name and reason
	weighted []*review.Weighted
}

func (r *recorder) Record(v *review.Verdict) {
	r.Lock()
	defer r.Unlock()
	r.messages = append(r.messages, v.Message)
	if top := v.Facts.Top; top != nil {
		r.targets = append(r.targets, fmt.Sprintf("%s %s/%s %s", top.Object.Kind, top.Object.Namespace, top.Object.Name, v.Reason))
	}
}

func (r *recorder) RecordWeights(v *review.Verdict) {
	r.Lock()
	defer r.Unlock()
	r.weighted = append(r.weighted, v.Facts.Weighted)
}

type server struct {
	recorder *recorder
	registry *prometheus.Registry
	config   webhook.Config
}

func newServer(get getter) *server {
	class := &v1alpha1.AffinityClass{}
	class.Name = "dc1"
	class.Spec.NodeSelector = map[string]string{"zone": "dc1"}
	s := &server{recorder: &recorder{}, registry: prometheus.NewRegistry()}
	s.config = webhook.Config{
		Reviewer: review.New(review.Files(get), fixed.Policies{Policy: policy.New(class)}, review.Options{State: review.NotAsked{}}),
		Labels:   append(review.ApplicationLabels(), review.ClassLabels()...),
		Recorder: s.recorder, Metrics: webhook.NewMetrics(s.registry),
		Limits: webhook.DefaultLimits(), Log: logr.Discard(),
	}
	return s
}

// captureLog collects the log of handlers that are created afterwards.
func (s *server) captureLog() *strings.Builder {
	var (
		mu    sync.Mutex
		lines strings.Builder
	)
	s.config.Log = funcr.New(func(_, line string) {
		mu.Lock()
		defer mu.Unlock()
		lines.WriteString(line + "\n")
	}, funcr.Options{})
	return &lines
}

// counter sums the series of a counter that have all the given labels, each written name=value.
func (s *server) counter(t *testing.T, name string, labels ...string) (sum float64) {
	t.Helper()
	families, err := s.registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			matched := 0
			for _, label := range metric.GetLabel() {
				if slices.Contains(labels, label.GetName()+"="+label.GetValue()) {
					matched++
				}
			}
			if family.GetName() == name && matched == len(labels) {
				sum += metric.GetCounter().GetValue()
			}
		}
	}
	return sum
}

// releaseInDC1 resolves every reference to a HelmRelease of class dc1.
func releaseInDC1(ref lineage.Ref) (*lineage.Object, error) {
	return &lineage.Object{GroupKind: lineage.HelmRelease, Namespace: ref.Namespace, Name: ref.Name, UID: ref.UID,
		Release: &lineage.Release{},
		Labels: map[string]string{policy.ClassLabel: "dc1", lineage.LabelApplicationGroup: "apps.cozystack.io",
			lineage.LabelApplicationKind: "Postgres", lineage.LabelApplicationName: ref.Name}}, nil
}

const podReview = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1",
"kind":{"group":"","version":"v1","kind":"Pod"},"resource":{"group":"","version":"v1","resource":"pods"},
"namespace":"shop","operation":"CREATE","userInfo":{"username":"jane","groups":["system:authenticated"]},%s
"object":{"apiVersion":"v1","kind":"Pod","metadata":{"name":"db-1","ownerReferences":[
{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","name":"db","uid":"r1","controller":true}]},
"spec":{"containers":[{"name":"c","image":"i"}]%s}}}}`

func compliantPod() string { return fmt.Sprintf(podReview, "", `,"nodeSelector":{"zone":"dc1"}`) }
func violatingPod() string { return fmt.Sprintf(podReview, "", "") }

func post(t *testing.T, h http.Handler, body string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(http.MethodPost, "/validate-pod?timeout=5s", strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func decodeResponse(t *testing.T, w *httptest.ResponseRecorder) *admissionv1.AdmissionResponse {
	t.Helper()
	var out admissionv1.AdmissionReview
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || out.Response == nil {
		t.Fatalf("HTTP %d, no review in %s: %v", w.Code, w.Body, err)
	}
	if out.APIVersion != "admission.k8s.io/v1" || out.Kind != "AdmissionReview" || out.Response.UID != "u1" {
		t.Fatalf("not a response to this request: %s", w.Body)
	}
	return out.Response
}

func TestValidatePod_AdmitsCompliantPod(t *testing.T) {
	s := newServer(releaseInDC1)
	got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), compliantPod()))
	want := &admissionv1.AdmissionResponse{UID: "u1", Allowed: true, AuditAnnotations: map[string]string{
		"verdict": "Allowed", "reason": "ContractKept", "class": "dc1", "release": "shop/db"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if len(s.recorder.messages) != 0 {
		t.Errorf("an admitted Pod caused an Event: %v", s.recorder.messages)
	}
}

func TestValidatePod_DeniesViolatingPod(t *testing.T) {
	s := newServer(releaseInDC1)
	got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), violatingPod()))
	const message = `Pod shop/db-1 (Postgres db): AffinityClass "dc1" requires nodeSelector zone=dc1 (found none); set it in spec.nodeSelector`
	want := &admissionv1.AdmissionResponse{UID: "u1",
		Result: &metav1.Status{Status: "Failure", Code: 403, Reason: "Forbidden", Message: message,
			Details: &metav1.StatusDetails{Kind: "Pod", Name: "db-1", Causes: []metav1.StatusCause{
				{Type: "AffinityClassViolation", Field: "spec.nodeSelector[zone]", Message: `AffinityClass "dc1": nodeSelector zone=dc1 is required, found none`},
				{Type: "AffinityClass", Message: "dc1"},
				{Type: "HelmRelease", Message: "shop/db"},
				{Type: "Lineage", Message: "Pod shop/db-1 < HelmRelease shop/db"}}}},
		AuditAnnotations: map[string]string{"verdict": "Denied", "reason": "ContractBroken", "class": "dc1", "release": "shop/db"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{message}, s.recorder.messages); diff != "" {
		t.Errorf("Events: %s", diff)
	}
	if n := testutil.CollectAndCount(s.registry, "affinity_review_total"); n != 1 {
		t.Errorf("got %d series of affinity_review_total", n)
	}
}

func TestValidatePod_DryRunRecordsNoEvent(t *testing.T) {
	s := newServer(releaseInDC1)
	got := decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), fmt.Sprintf(podReview, `"dryRun":true,`, "")))
	if got.Allowed || len(s.recorder.messages) != 0 {
		t.Errorf("allowed=%v, events %v", got.Allowed, s.recorder.messages)
	}
}

func TestValidatePod_NeverSetsRetryAfter(t *testing.T) {
	s := newServer(func(lineage.Ref) (*lineage.Object, error) { return nil, errors.New("timeout") })
	w := post(t, webhook.ValidatePod(s.config, policy.Deny), compliantPod())
	if got := decodeResponse(t, w); got.Result.Code != 503 || strings.Contains(w.Body.String(), "retryAfterSeconds") {
		t.Errorf("got %s: controllers sleep for Retry-After in their workers, which stalls every namespace", w.Body)
	}
}

func TestMutatePod_SetsLabels(t *testing.T) {
	s := newServer(releaseInDC1)
	got := decodeResponse(t, post(t, webhook.MutatePod(s.config), compliantPod()))
	const want = `[{"op":"add","path":"/metadata/labels","value":{"apps.cozystack.io/affinity-class":"dc1","apps.cozystack.io/application.group":"apps.cozystack.io","apps.cozystack.io/application.kind":"Postgres","apps.cozystack.io/application.name":"db"}}]`
	if !got.Allowed || string(got.Patch) != want || *got.PatchType != admissionv1.PatchTypeJSONPatch {
		t.Errorf("got %s", got.Patch)
	}
}

func TestMutatePod_KeepsMismatchedLabelOfControlledPod(t *testing.T) {
	body := strings.Replace(compliantPod(), `"name":"db-1",`, `"name":"db-1","labels":{"`+policy.ClassLabel+`":"dc2"},`, 1)
	for _, mode := range modes() {
		got := decodeResponse(t, post(t, webhook.MutatePodInMode(newServer(releaseInDC1).config, mode), body))
		if patch := string(got.Patch); !got.Allowed || strings.Contains(patch, "affinity-class") || !strings.Contains(patch, "application.name") {
			t.Errorf("%s: got allowed=%v and patch %s, want only the missing labels added", mode, got.Allowed, patch)
		}
		if len(got.Warnings) != 1 || !strings.Contains(got.Warnings[0], policy.ClassLabel) {
			t.Errorf("%s: got warnings %q, want one about %s", mode, got.Warnings, policy.ClassLabel)
		}
	}
}

func TestMutatePod_AdmitsWhenOwnerIsUnreadable(t *testing.T) {
	s := newServer(func(lineage.Ref) (*lineage.Object, error) { return nil, errors.New("timeout") })
	if got := decodeResponse(t, post(t, webhook.MutatePod(s.config), violatingPod())); !got.Allowed || got.Patch != nil {
		t.Errorf("got allowed=%v patch %s", got.Allowed, got.Patch)
	}
}

func TestValidatePod_RejectsInvalidRequests(t *testing.T) {
	tests := []struct {
		name, body string
		http       int
		code       int32 // of the AdmissionReview; 0 for a plain HTTP error
	}{
		{"not JSON", "hello", 400, 0},
		{"empty body", "", 400, 0},
		{"another version", strings.Replace(compliantPod(), "admission.k8s.io/v1", "admission.k8s.io/v1beta1", 1), 400, 0},
		{"no uid", strings.Replace(compliantPod(), `"uid":"u1",`, "", 1), 400, 0},
		{"another resource", strings.Replace(compliantPod(), `"resource":"pods"`, `"resource":"nodes"`, 1), 200, 400},
		{"another operation", strings.Replace(compliantPod(), "CREATE", "UPDATE", 1), 200, 400},
		{"a subresource", strings.Replace(compliantPod(), `"operation"`, `"subResource":"ephemeralcontainers","operation"`, 1), 200, 400},
		{"no object", strings.Replace(compliantPod(), `"object":{`, `"object":null,"x":{`, 1), 200, 400},
		{"a selector of the wrong type", strings.Replace(compliantPod(), `{"zone":"dc1"}`, `["zone"]`, 1), 200, 400},
		{"a duplicate name in a skipped field", strings.Replace(compliantPod(), `"nodeSelector"`, `"volumes":[{"name":"a","name":"b"}],"nodeSelector"`, 1), 200, 400},
		{"a duplicate name", strings.Replace(compliantPod(), `"nodeSelector"`, `"nodeSelector":{},"nodeSelector"`, 1), 200, 400},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := newServer(releaseInDC1)
			w := post(t, webhook.ValidatePod(s.config, policy.Deny), tt.body)
			if w.Code != tt.http {
				t.Fatalf("HTTP %d: %s", w.Code, w.Body)
			}
			if tt.code == 0 {
				return
			}
			if got := decodeResponse(t, w); got.Allowed || got.Result.Code != tt.code || got.Result.Message == "" {
				t.Errorf("got %s", w.Body)
			}
		})
	}
}

func TestLimits_BodySizeAndContentType(t *testing.T) {
	s := newServer(releaseInDC1)
	s.config.Limits.Body = 1 << 10
	h := webhook.ValidatePod(s.config, policy.Deny)
	big := fmt.Sprintf(podReview, "", `,"hostname":"`+strings.Repeat("x", 1<<10)+`"`)
	if w := post(t, h, big); decodeResponse(t, w).Result.Code != http.StatusRequestEntityTooLarge {
		t.Errorf("a body of a known length: %s", w.Body)
	}
	r := httptest.NewRequest(http.MethodPost, "/", io.MultiReader(strings.NewReader(big)))
	r.Header.Set("Content-Type", "application/json")
	w := httptest.NewRecorder()
	if h.ServeHTTP(w, r); decodeResponse(t, w).Result.Code != http.StatusRequestEntityTooLarge {
		t.Errorf("a body of unknown length: %s", w.Body)
	}
	r = httptest.NewRequest(http.MethodPost, "/", strings.NewReader(compliantPod()))
	r.Header.Set("Content-Type", "text/plain")
	w = httptest.NewRecorder()
	if h.ServeHTTP(w, r); w.Code != http.StatusUnsupportedMediaType {
		t.Errorf("text/plain: HTTP %d", w.Code)
	}
}

func TestLimits_WaitForSlotEndsAtDeadline(t *testing.T) {
	entered, leave := make(chan struct{}), make(chan struct{})
	s := newServer(func(ref lineage.Ref) (*lineage.Object, error) {
		entered <- struct{}{}
		<-leave
		return releaseInDC1(ref)
	})
	s.config.Limits = webhook.Limits{Body: 1 << 20, InFlight: 1 << 20, Concurrent: 1, Deadline: 50 * time.Millisecond}
	h := webhook.ValidatePod(s.config, policy.Deny)
	done := make(chan struct{})
	go func() { defer close(done); post(t, h, compliantPod()) }()
	<-entered
	got := decodeResponse(t, post(t, h, compliantPod()))
	if got.Allowed || got.Result.Code != 503 {
		t.Errorf("got %+v", got)
	}
	close(leave)
	<-done
}

func TestLimits_MemoryIsSharedByAllPaths(t *testing.T) {
	entered, leave := make(chan struct{}), make(chan struct{})
	s := newServer(func(ref lineage.Ref) (*lineage.Object, error) {
		entered <- struct{}{}
		<-leave
		return releaseInDC1(ref)
	})
	s.config.Limits.InFlight, s.config.Limits.Deadline = int64(len(compliantPod())), 50*time.Millisecond
	s.config.Load = webhook.NewLoad(s.config.Limits)
	first, second := webhook.ValidatePod(s.config, policy.Deny), webhook.MutatePod(s.config)
	done := make(chan struct{})
	go func() { defer close(done); post(t, first, compliantPod()) }()
	<-entered
	if got := decodeResponse(t, post(t, second, compliantPod())); got.Allowed || got.Result.Code != http.StatusServiceUnavailable {
		t.Errorf("%+v: a second request exceeded the memory limit", got)
	}
	close(leave)
	<-done
}

func TestValidatePod_RecoversFromPanicWithoutAdmitting(t *testing.T) {
	first := true
	s := newServer(func(ref lineage.Ref) (*lineage.Object, error) {
		if first {
			first = false
			panic("boom")
		}
		return releaseInDC1(ref)
	})
	h := webhook.ValidatePod(s.config, policy.Deny)
	if w := post(t, h, compliantPod()); w.Code != http.StatusInternalServerError {
		t.Errorf("HTTP %d: %s", w.Code, w.Body)
	}
	if got := decodeResponse(t, post(t, h, compliantPod())); !got.Allowed {
		t.Errorf("the next review: %+v", got)
	}
	if n := s.counter(t, "affinity_review_failed_total", "why=panic"); n != 1 {
		t.Errorf("counted %v panics, want 1", n)
	}
	if n := testutil.CollectAndCount(s.registry, "affinity_review_failed_total"); n != 2 {
		t.Errorf("got %d series, want why=panic and why=preview, which starts at zero", n)
	}
}

func TestMetrics_NoSeriesForUnknownClass(t *testing.T) {
	for i := range 20 {
		s := newServer(func(ref lineage.Ref) (*lineage.Object, error) {
			o, err := releaseInDC1(ref)
			o.Labels[policy.ClassLabel] = fmt.Sprintf("made-up-%d", i)
			return o, err
		})
		decodeResponse(t, post(t, webhook.ValidatePod(s.config, policy.Deny), compliantPod()))
		families, err := s.registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		if text := fmt.Sprint(families); strings.Contains(text, "made-up") {
			t.Fatalf("a class that does not exist became a metric: %s", text)
		}
	}
}
