package main

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// readMetrics counts how lineage was read; it is a cluster.Observer.
type readMetrics struct {
	live      *prometheus.CounterVec
	hit, miss prometheus.Counter // looked up once: each hop of each review counts
}

func newReadMetrics(registry prometheus.Registerer) readMetrics {
	live := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "affinity_lineage_live_reads_total",
		Help: "Reads of owners and releases that went to the API server, by kind and result.",
	}, []string{"kind", "result"})
	memo := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "affinity_lineage_memo_total",
		Help: "Reads of owners and releases that memory answered (hit) or not (miss).",
	}, []string{"result"})
	registry.MustRegister(live, memo)
	return readMetrics{live, memo.WithLabelValues("hit"), memo.WithLabelValues("miss")}
}

// LiveRead counts a call to the API server.
func (m readMetrics) LiveRead(kind schema.GroupKind, result string) {
	m.live.WithLabelValues(kind.String(), result).Inc()
}

// Memo counts a question put to memory.
func (m readMetrics) Memo(hit bool) {
	if hit {
		m.hit.Inc()
	} else {
		m.miss.Inc()
	}
}

// unknownModes tells which namespaces have a mode that means nothing.
type unknownModes struct {
	list func() []string
	desc *prometheus.Desc
}

func newUnknownModes(list func() []string) unknownModes {
	return unknownModes{list, prometheus.NewDesc("affinity_unknown_mode",
		"1 for each governed namespace whose label affinity.cozystack.io/enforce has a value that means nothing, and counts as deny.", []string{"namespace"}, nil)}
}

func (u unknownModes) Describe(out chan<- *prometheus.Desc) { out <- u.desc }

func (u unknownModes) Collect(out chan<- prometheus.Metric) {
	for _, namespace := range u.list() {
		out <- prometheus.MustNewConstMetric(u.desc, prometheus.GaugeValue, 1, namespace)
	}
}

// newInventoryAge tells how long the API server has been silent of what is placed.
func newInventoryAge(age func() time.Duration) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "affinity_inventory_age_seconds",
		Help: "Seconds since the API server last told of nodes, placed Pods or namespaces, whichever it has been silent of the longest; 0 before all were read.",
	}, func() float64 { return age().Seconds() })
}

// watchAges tells how long the API server has been silent of each resource of the policy.
type watchAges struct {
	silences func() map[string]time.Duration
	desc     *prometheus.Desc
}

func newWatchAges(silences func() map[string]time.Duration) watchAges {
	return watchAges{silences, prometheus.NewDesc("affinity_watch_age_seconds",
		"Seconds since the API server last told of classes, exemptions, Tenants, namespaces or releases; absent for those that were never read.", []string{"resource"}, nil)}
}

func (w watchAges) Describe(out chan<- *prometheus.Desc) { out <- w.desc }

func (w watchAges) Collect(out chan<- prometheus.Metric) {
	for resource, silence := range w.silences() {
		out <- prometheus.MustNewConstMetric(w.desc, prometheus.GaugeValue, silence.Seconds(), resource)
	}
}

// newSnapshotAge tells how long the policy has stood unchanged.
func newSnapshotAge(changed func() time.Time) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "affinity_snapshot_age_seconds",
		Help: "Seconds since the policy snapshot last changed; 0 before its first class.",
	}, func() float64 {
		if at := changed(); !at.IsZero() {
			return time.Since(at).Seconds()
		}
		return 0
	})
}
