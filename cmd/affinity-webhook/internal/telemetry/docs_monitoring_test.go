package telemetry

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// tableRow matches the first two cells of a Markdown table row.
var tableRow = regexp.MustCompile(`(?m)^\| ([^|]+) \| ([^|]+) \|`)

func TestDocs_ListEveryMetric(t *testing.T) {
	guide := string(readRepoFile(t, "docs/operations/monitoring.md"))
	named := metricCatalog{}
	for _, cells := range tableRow.FindAllStringSubmatch(guide, -1) {
		text, ok := strings.CutPrefix(strings.Trim(cells[1], "` "), "affinity_")
		if !ok {
			continue
		}
		name, labels, _ := strings.Cut(strings.TrimSuffix(text, "}"), "{")
		named["affinity_"+name] = nil
		if labels != "" {
			named["affinity_"+name] = strings.Split(labels, ",")
		}
	}
	if diff := cmp.Diff(servedMetrics(t), named); diff != "" {
		t.Errorf("metrics of docs/operations/monitoring.md (-served +named):\n%s", diff)
	}
}

func TestDocs_ListEveryAlert(t *testing.T) {
	guide := string(readRepoFile(t, "docs/operations/monitoring.md"))
	var named, shipped []string
	for _, cells := range tableRow.FindAllStringSubmatch(guide, -1) {
		if name := strings.Trim(cells[1], "` "); strings.HasPrefix(name, "Affinity") {
			named = append(named, name)
		}
	}
	for _, alert := range chartAlerts(t) {
		shipped = append(shipped, alert.Alert)
	}
	if diff := cmp.Diff(shipped, named); diff != "" {
		t.Errorf("alerts of docs/operations/monitoring.md (-in the chart +named):\n%s", diff)
	}
}
