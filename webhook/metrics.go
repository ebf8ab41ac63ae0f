package webhook

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cozystack/affinityclass/webhook/review"
)

// Metrics holds the Prometheus metrics of the handlers. Label values come from fixed sets and from
// the names of existing classes, so a tenant cannot create new series.
type Metrics struct {
	reviews   *prometheus.CounterVec
	seconds   prometheus.Histogram
	hops      prometheus.Histogram
	failed    *prometheus.CounterVec
	weights   *prometheus.CounterVec
	tolerated *prometheus.CounterVec
}

// NewMetrics creates the metrics and registers them with registry.
func NewMetrics(registry prometheus.Registerer) *Metrics {
	m := &Metrics{
		reviews: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "affinity_review_total",
			Help: "Admission reviews evaluated, by verdict and reason. The class label is empty unless an existing class was checked.",
		}, []string{"resource", "verdict", "reason", "class", "action"}),
		seconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "affinity_review_seconds",
			Help:    "Time taken to evaluate a decoded admission review, in seconds.",
			Buckets: []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 3},
		}),
		hops: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "affinity_lineage_hops",
			Help:    "Owners followed from a Pod to the end of its lineage.",
			Buckets: []float64{0, 1, 2, 3, 4, 6, 8, 12, 16},
		}),
		failed: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "affinity_review_failed_total",
			// A panic in a preview does not affect the verdict.
			Help: "Requests that could not be evaluated, whether denied or admitted (why: malformed, too-large, overload, panic), and previews that panicked (why: preview).",
		}, []string{"why"}),
		weights: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "affinity_binary_weighted_total",
			Help: "Admitted objects whose binary affinity value uses deprecated weights.",
		}, []string{"resource"}),
		tolerated: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "affinity_require_tolerated_total",
			Help: "Pods admitted with a warning although their required binary affinity was unsatisfied or could not be checked, by reason.",
		}, []string{"reason"}),
	}
	registry.MustRegister(m.reviews, m.seconds, m.hops, m.failed, m.weights, m.tolerated)
	m.startAlertingSeries()
	return m
}

// startAlertingSeries creates the series that the chart's alerts read. Prometheus sees no increase in a
// series that first appears with the value 1.
func (m *Metrics) startAlertingSeries() {
	for _, why := range []string{failMalformed, failTooLarge, failOverload, failPanic, failPreview} {
		m.failed.WithLabelValues(why)
	}

	const noClass, noAction = "", ""
	for _, resource := range []string{podResource.Resource, releaseResource.Resource} {
		for _, reason := range []review.Reason{review.OwnerForbidden, review.OwnerUnreadable, review.ClassForbidden, review.ClassUnreadable} {
			m.reviews.WithLabelValues(resource, string(review.Unknown), string(reason), noClass, noAction)
		}
	}
}

// The values of the "why" label of affinity_review_failed_total.
const (
	failMalformed = "malformed"
	failTooLarge  = "too-large"
	failOverload  = "overload"
	failPanic     = "panic"
	failPreview   = "preview" // only the preview failed; the dry run itself was evaluated
)

// severalClasses is the "class" label of a Pod that has more than one class.
const severalClasses = "several"

// observeVerdict counts a verdict in each metric that it concerns.
func (m *Metrics) observeVerdict(info requestInfo, v *review.Verdict) {
	class := ""
	if v.Reason.ProvesClassExists() { // any other name is untrusted input
		class = v.Facts.Class()
	}
	if class != "" && len(v.Facts.Classes) > 1 {
		class = severalClasses // otherwise a tenant could create a series per combination
	}
	m.reviews.WithLabelValues(info.resource, string(v.Kind), string(v.Reason), class, v.Facts.Action).Inc()

	hasDeprecatedWeights := v.Facts.Weighted != nil
	if hasDeprecatedWeights && !v.Facts.DryRun {
		m.weights.WithLabelValues(info.resource).Inc()
	}
	if v.Facts.Tolerated != "" {
		m.tolerated.WithLabelValues(string(v.Facts.Tolerated)).Inc()
	}

	m.seconds.Observe(info.duration.Seconds())
	if info.resource == podResource.Resource {
		m.hops.Observe(float64(v.Facts.Hops))
	}
}
