package telemetry

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"
)

const repoRoot = "../../../.."

// A panel or alert that uses a metric that does not exist would never show anything.
func TestChartMonitoring_UsesExactlyTheServedMetrics(t *testing.T) {
	c := servedMetrics(t)
	used := map[string]bool{}
	all := chartExpressions(t)
	for _, where := range slices.Sorted(maps.Keys(all)) {
		if err := c.checkExpression(all[where], used); err != nil {
			t.Errorf("%s: %v", where, err)
		}
	}
	if diff := cmp.Diff(slices.Sorted(maps.Keys(c)), slices.Sorted(maps.Keys(used))); diff != "" {
		t.Errorf("metrics shown by the dashboard and the alerts (-served +used):\n%s", diff)
	}
}

// chartExpressions returns the PromQL expressions of the chart's alerts and dashboard, keyed by
// location.
func chartExpressions(t *testing.T) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, rule := range chartAlerts(t) {
		// Tests with a real API server check that it has the series of the other alerts.
		if rule.Alert != "AffinityWebhookUnreachable" && rule.Alert != "AffinityPodsWaiting" {
			found["alert "+rule.Alert] = rule.Expr
		}
	}
	for _, panel := range chartDashboard(t) {
		for _, target := range panel.Targets {
			found["panel "+panel.Title+", "+target.RefID] = target.Expr
		}
	}
	return found
}

type alert struct {
	Alert, Expr, For string
}

func chartAlerts(t *testing.T) []alert {
	t.Helper()
	var file struct {
		Groups []struct{ Rules []alert }
	}
	if err := yaml.Unmarshal(readRepoFile(t, "charts/affinity-webhook/files/monitoring/alerts.yaml"), &file); err != nil {
		t.Fatal(err)
	}
	if len(file.Groups) != 1 || len(file.Groups[0].Rules) == 0 {
		t.Fatalf("the chart's alerts are not in one group: %+v", file)
	}
	return file.Groups[0].Rules
}

type panel struct {
	Title   string
	Targets []struct{ RefID, Expr string }
}

func chartDashboard(t *testing.T) []panel {
	t.Helper()
	var file struct{ Panels []panel }
	if err := json.Unmarshal(readRepoFile(t, "charts/affinity-webhook/files/monitoring/dashboard.json"), &file); err != nil {
		t.Fatal(err)
	}
	if len(file.Panels) == 0 {
		t.Fatal("the dashboard has no panel")
	}
	return file.Panels
}

func readRepoFile(t *testing.T, file string) []byte {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repoRoot, file))
	if err != nil {
		t.Fatal(err)
	}
	return text
}
