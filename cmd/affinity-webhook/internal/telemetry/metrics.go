// Package telemetry provides the server's logger, Kubernetes Events, review log, and the metrics
// of its caches and certificate. The metrics of the reviews themselves are in package webhook.
package telemetry

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Sources are the functions and files that the gauges read at each scrape.
type Sources struct {
	// PolicyChanged returns when the policy snapshot last changed, or the zero time.
	PolicyChanged func() time.Time
	// InventoryAge returns the age of the stalest watch among nodes, Pods and namespaces.
	InventoryAge func() time.Duration
	// WatchAges returns the time since each policy watch last received an event from the API server.
	// A list or a bookmark counts as an event, and reconnecting alone does not.
	WatchAges func() map[string]time.Duration
	// UnknownModes returns the namespaces whose enforce label has an unrecognized value.
	UnknownModes func() []string
	// CertDir holds the serving certificate, tls.crt.
	CertDir string
}

// RegisterGauges registers the metrics that describe the server's caches and certificate.
func RegisterGauges(registry prometheus.Registerer, s Sources) {
	registry.MustRegister(newSnapshotAge(s.PolicyChanged), newInventoryAge(s.InventoryAge), newWatchAgeCollector(s.WatchAges),
		newUnknownModeCollector(s.UnknownModes), newCertificateExpiry(s.CertDir))
}

// LineageMetrics counts the reads of owners and releases. It implements cluster.Observer.
type LineageMetrics struct {
	live      *prometheus.CounterVec
	hit, miss prometheus.Counter // resolved once, because every hop of every review is counted
}

// NewLineageMetrics creates the metrics and registers them with registry.
func NewLineageMetrics(registry prometheus.Registerer) LineageMetrics {
	live := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "affinity_lineage_live_reads_total",
		Help: "Reads of owners and releases that went to the API server, by kind and result.",
	}, []string{"kind", "result"})
	cache := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "affinity_lineage_memo_total",
		Help: "Cache lookups of owners and releases, by result (hit or miss).",
	}, []string{"result"})
	registry.MustRegister(live, cache)
	return LineageMetrics{live, cache.WithLabelValues("hit"), cache.WithLabelValues("miss")}
}

// LiveRead counts a call to the API server.
func (m LineageMetrics) LiveRead(kind schema.GroupKind, result string) {
	m.live.WithLabelValues(kind.String(), result).Inc()
}

// Memo counts a cache lookup.
func (m LineageMetrics) Memo(hit bool) {
	if hit {
		m.hit.Inc()
	} else {
		m.miss.Inc()
	}
}

// gaugeCollector exports a gauge whose series are computed at each scrape.
type gaugeCollector struct {
	desc    *prometheus.Desc
	collect func(emit emitFunc)
}

type emitFunc func(value float64, labelValues ...string)

func (g gaugeCollector) Describe(out chan<- *prometheus.Desc) { out <- g.desc }

func (g gaugeCollector) Collect(out chan<- prometheus.Metric) {
	g.collect(func(value float64, labelValues ...string) {
		out <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, value, labelValues...)
	})
}

// newUnknownModeCollector exports the namespaces whose enforce label has an unrecognized value.
func newUnknownModeCollector(list func() []string) prometheus.Collector {
	desc := prometheus.NewDesc("affinity_unknown_mode",
		"1 for each namespace whose affinity.cozystack.io/enforce label has an unrecognized value, which is treated as deny.", []string{"namespace"}, nil)
	return gaugeCollector{desc, func(emit emitFunc) {
		for _, namespace := range list() {
			emit(1, namespace)
		}
	}}
}

// newInventoryAge exports how stale the cache of nodes, Pods and namespaces may be.
func newInventoryAge(age func() time.Duration) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "affinity_inventory_age_seconds",
		// The value is normally under ten minutes.
		Help: "Seconds since the stalest of the node, Pod and namespace watches received an event; 0 until all have synced.",
	}, func() float64 { return age().Seconds() })
}

// newWatchAgeCollector exports the time since each policy watch last received an event from the API server.
// A list or a bookmark counts as an event, and reconnecting alone does not.
func newWatchAgeCollector(ages func() map[string]time.Duration) prometheus.Collector {
	desc := prometheus.NewDesc("affinity_watch_age_seconds",
		// The value is normally under ten minutes.
		"Seconds since the watch of classes, exemptions, Tenants, namespaces or releases received an event; absent until it has synced.", []string{"resource"}, nil)
	return gaugeCollector{desc, func(emit emitFunc) {
		for resource, age := range ages() {
			emit(age.Seconds(), resource)
		}
	}}
}

// newSnapshotAge exports the time since the policy snapshot last changed.
func newSnapshotAge(changed func() time.Time) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "affinity_snapshot_age_seconds",
		Help: "Seconds since the cached policy last changed; 0 until the first class is loaded.",
	}, func() float64 {
		if at := changed(); !at.IsZero() {
			return time.Since(at).Seconds()
		}
		return 0
	})
}
