package webhook_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	"github.com/prometheus/client_golang/prometheus"
	admissionv1 "k8s.io/api/admission/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// getter resolves every owner reference with one function.
type getter func(lineage.Ref) (*lineage.Object, error)

func (g getter) Get(_ context.Context, ref lineage.Ref) (*lineage.Object, error) { return g(ref) }

type recorder struct {
	sync.Mutex
	messages []string
	targets  []string // of the Events: kind, namespace/name and reason
	weighted []*verdict.Weighted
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
		Labels:   append(decoded.ApplicationLabels(), decoded.ClassLabels()...),
		Recorder: s.recorder, Metrics: webhook.NewMetrics(s.registry),
		Limits: webhook.DefaultLimits(), Log: logr.Discard(),
		IsAuthenticated: func(*http.Request) bool { return true },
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

// admissionReview returns an AdmissionReview for a resource. rest is the JSON of the request from
// the value of "operation" on.
func admissionReview(group, version, resource, rest string) string {
	return fmt.Sprintf(`{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1","namespace":"tenant-a","resource":{"group":%q,"version":%q,"resource":%q},"operation":%s}}`,
		group, version, resource, rest)
}

func podWith(metadata, spec string) string {
	return admissionReview("", "v1", "pods", `"CREATE","userInfo":{"username":"jane"},"object":{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"`+metadata+`},"spec":{"nodeSelector":{"zone":"dc1"}`+spec+`}}`)
}
