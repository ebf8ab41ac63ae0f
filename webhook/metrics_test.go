package webhook_test

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook"
)

// An alert on the increase of a series misses the event that creates the series.
func TestMetrics_AlertingSeriesStartAtZero(t *testing.T) {
	for _, tt := range []struct {
		metric, label string
		get           getter
	}{
		{"affinity_review_total", "reason=OwnerForbidden", func(lineage.Ref) (*lineage.Object, error) { return nil, lineage.ErrNoKind }},
		{"affinity_review_failed_total", "why=panic", func(lineage.Ref) (*lineage.Object, error) { panic("a bug") }},
	} {
		t.Run(tt.label, func(t *testing.T) {
			s := newServer(tt.get)
			before := testutil.CollectAndCount(s.registry, tt.metric)
			post(t, webhook.ValidatePod(s.config, policy.Deny), compliantPod())
			if n := s.counter(t, tt.metric, tt.label); n != 1 {
				t.Fatalf("counted %v, want 1", n)
			}
			if after := testutil.CollectAndCount(s.registry, tt.metric); after != before {
				t.Errorf("the review changed the number of series from %d to %d", before, after)
			}
		})
	}
}
