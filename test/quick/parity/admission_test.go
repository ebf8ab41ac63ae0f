package parity_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

func outcomeFromResponse(r *admissionv1.AdmissionResponse) outcome {
	a := outcome{Verdict: r.AuditAnnotations["verdict"], Reason: r.AuditAnnotations["reason"],
		Class: r.AuditAnnotations["class"], Release: r.AuditAnnotations["release"], Message: r.AuditAnnotations["message"], Warnings: r.Warnings}
	if r.Allowed {
		return a // a tolerated violation appears in the warnings and the message
	}
	a.Code, a.Message = r.Result.Code, r.Result.Message
	for _, cause := range r.Result.Details.Causes {
		switch cause.Type {
		case metav1.CauseTypeFieldValueInvalid: // an invalid binary affinity value
			a.Violations = append(a.Violations, cause.Field+" "+cause.Message)
		case verdict.CauseViolation:
			message := cause.Message
			if strings.HasPrefix(message, "AffinityClass ") { // a violation of the allowed classes has no such prefix
				_, message, _ = strings.Cut(message, ": ")
			}
			a.Violations = append(a.Violations, cause.Field+" "+message)
		}
	}
	return a
}

// admissionReview returns an AdmissionReview for the creation of o.
func (s *server) admissionReview(t *testing.T, o object, resource, creator string, groups ...string) []byte {
	t.Helper()
	gv, err := schema.ParseGroupVersion(o["apiVersion"].(string))
	if err != nil {
		t.Fatal(err)
	}
	if creator == "" {
		creator = "jane"
	}
	return marshal(t, object{"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": object{
		"uid": "u1", "resource": object{"group": gv.Group, "version": gv.Version, "resource": resource},
		"namespace": o["metadata"].(object)["namespace"], "operation": "CREATE", "object": o,
		"userInfo": object{"username": creator, "groups": groups},
	}})
}

func post(t *testing.T, handler http.Handler, body []byte) *admissionv1.AdmissionResponse {
	t.Helper()
	request := httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(body))
	request.Header.Set("Content-Type", "application/json")
	recorded := httptest.NewRecorder()
	handler.ServeHTTP(recorded, request)
	var out admissionv1.AdmissionReview
	if err := json.Unmarshal(recorded.Body.Bytes(), &out); err != nil || out.Response == nil {
		t.Fatalf("HTTP %d: %s", recorded.Code, recorded.Body)
	}
	return out.Response
}

type discardRecorder struct{}

func (discardRecorder) Record(*review.Verdict)        {}
func (discardRecorder) RecordWeights(*review.Verdict) {}

// compareWorkloadWebhook sends built-in workloads to the workload webhook, which warns about their
// templates but never denies. Its verdict is therefore read from the metrics.
func (w *scenario) compareWorkloadWebhook(t *testing.T, s *server, all []*evaluation, tally *tally) {
	for _, j := range all {
		if !j.testCase.producesPods() || !isTemplate(j.path) || j.path == "" || strings.Contains(j.testCase.groupKind().Group, ".") {
			continue
		}
		registry, config := prometheus.NewRegistry(), s.config
		config.Metrics = webhook.NewMetrics(registry)
		response := post(t, webhook.ValidateWorkload(config, s.mode(j.key.Namespace)), s.admissionReview(t, j.testCase.object, strings.ToLower(j.key.Kind)+"s", ""))
		got := j.server
		got.Verdict, got.Reason = verdictFromMetrics(t, registry)
		tally.compare(j, routeWorkloadWebhook, got)
		wrong := got.Verdict == string(review.Denied) || got.Verdict == string(review.Warned)
		unfounded := func(text string) bool {
			notices := []string{" has weights", "start the group with a Pod", "classes do not combine"}
			isNotice := slices.ContainsFunc(notices, func(notice string) bool { return strings.Contains(text, notice) })
			return !wrong && !isNotice && !isKeptOffWarning(text)
		}
		if !response.Allowed || wrong && len(response.Warnings) == 0 || slices.ContainsFunc(response.Warnings, unfounded) {
			t.Errorf("%v: %s, allowed %t, with warnings %q", j.key, got.short(), response.Allowed, response.Warnings)
		}
	}
}

// isKeptOffWarning reports whether a warning is about an admitted Pod that only reserved nodes suit. If the
// text is long, its fix is a warning of its own.
func isKeptOffWarning(text string) bool {
	isItsFix := strings.HasPrefix(text, "change it to run on nodes that it may use; or") && strings.HasSuffix(text, ", and then delete the Pending Pods")
	return isItsFix || strings.Contains(text, "no other node suits it")
}

// verdictFromMetrics returns the verdict and reason of the only review that the registry counted.
func verdictFromMetrics(t *testing.T, registry *prometheus.Registry) (verdict, reason string) {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var counted []map[string]string
	for _, family := range families {
		for _, series := range family.GetMetric() {
			if family.GetName() != "affinity_review_total" || series.GetCounter().GetValue() == 0 {
				continue
			}
			labels := map[string]string{}
			for _, label := range series.GetLabel() {
				labels[label.GetName()] = label.GetValue()
			}
			counted = append(counted, labels)
		}
	}
	if len(counted) != 1 {
		t.Fatalf("the metrics count reviews in %d series, want 1: %v", len(counted), counted)
	}
	return counted[0]["verdict"], counted[0]["reason"]
}
