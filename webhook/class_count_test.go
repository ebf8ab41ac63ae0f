package webhook_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The numbers of classes to compare, and the allowed ratio of allocations.
const (
	fewClasses, manyClasses = 20, 200
	maxAllocationRatio      = 1.2
	timingRuns              = 101 // interleaved, so that a busy machine affects both alike
)

// handlerWithClasses returns the handler for a cluster with that many classes, half of them with
// nodeSelectorTerms. The Pods use class dc1.
func handlerWithClasses(classes int) http.Handler {
	known := make([]*v1alpha1.AffinityClass, classes)
	for i := range known {
		known[i] = &v1alpha1.AffinityClass{}
		known[i].Name = fmt.Sprintf("dc%d", i)
		known[i].Spec.NodeSelector = map[string]string{"zone": known[i].Name}
		if i%2 == 0 {
			known[i].Spec.NodeSelectorTerms = []v1alpha1.NodeSelectorTerm{{MatchExpressions: []v1alpha1.NodeSelectorRequirement{
				{Key: "pool", Operator: "In", Values: []string{"a", known[i].Name}}}}}
		}
	}
	return webhook.ValidatePod(webhook.Config{
		Reviewer: review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policy.New(known...)}, review.Options{}),
		Recorder: &recorder{}, Metrics: webhook.NewMetrics(prometheus.NewRegistry()),
		Limits: webhook.DefaultLimits(), Log: logr.Discard(),
	}, policy.Deny)
}

// countingWriter is a ResponseWriter that keeps only the size of the response.
type countingWriter struct {
	header http.Header
	bytes  int
}

func (d *countingWriter) Header() http.Header            { return d.header }
func (d *countingWriter) WriteHeader(int)                {}
func (d *countingWriter) Write(text []byte) (int, error) { d.bytes += len(text); return len(text), nil }

func reviewOnce(h http.Handler, body string) int {
	r := httptest.NewRequest(http.MethodPost, "/validate-pod", bytes.NewReader([]byte(body)))
	r.Header.Set("Content-Type", "application/json")
	d := &countingWriter{header: http.Header{}}
	h.ServeHTTP(d, r)
	return d.bytes
}

func podsByVerdict() map[string]string {
	return map[string]string{"allowed": compliantPod(), "denied": violatingPod()}
}

// This test counts allocations, which are deterministic.
func TestValidatePod_AllocationsIndependentOfClassCount(t *testing.T) {
	if testing.Short() {
		t.Skip("counts allocations, which the race detector distorts")
	}
	for name, body := range podsByVerdict() {
		small, large := handlerWithClasses(fewClasses), handlerWithClasses(manyClasses)
		if a, b := reviewOnce(small, body), reviewOnce(large, body); a != b || a == 0 {
			t.Fatalf("%s: the answers differ: %d and %d bytes", name, a, b)
		}
		a := testing.AllocsPerRun(300, func() { reviewOnce(small, body) })
		b := testing.AllocsPerRun(300, func() { reviewOnce(large, body) })
		t.Logf("%s: %.0f allocations among %d classes, %.0f among %d", name, a, fewClasses, b, manyClasses)
		if b > a*maxAllocationRatio {
			t.Errorf("%s: %.0f allocations among %d classes, %.0f among %d", name, a, fewClasses, b, manyClasses)
		}
	}
}
