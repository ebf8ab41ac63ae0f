package charts_test

import (
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// The example charts constrain their Pods with a merged node selector, or with node affinity where
// the operator's resource has no other field. The webhook must accept both.
func TestExamples_PodsSatisfyClass(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ chart, prefix, owner string }{
		{"stateful", "app-1", "StatefulSet"},
		{"cron", "app-check-", "Job"},
		{"affine", "app-3", "Cluster"},
	} {
		t.Run(tt.chart, func(t *testing.T) {
			t.Parallel()
			r := release{chart: tt.chart, namespace: "example-" + tt.chart, in: "dc1"}
			r.deploy(t)
			harness.Eventually(t, func() error { return r.checkPodRuns(t, tt.prefix, tt.owner) })
		})
	}
}
