package telemetry

import (
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// tableRow matches the first two cells of a Markdown table row.
var tableRow = regexp.MustCompile(`(?m)^\| ([^|]+) \| ([^|]+) \|`)

// The generator finds metrics by parsing the source, so it could miss one that is created in a new way.
func TestDocs_ListEveryMetric(t *testing.T) {
	guide := string(readRepoFile(t, "docs/reference/metrics.md"))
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
		t.Errorf("metrics of docs/reference/metrics.md (-served +named):\n%s", diff)
	}
}
