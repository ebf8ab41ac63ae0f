package docs_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// zoneLossCommand matches the key and the effect of the taint, and the command that reads the tainted nodes.
var zoneLossCommand = regexp.MustCompile(
	`kubectl taint nodes -l topology.kubernetes.io/zone=dc2 (\S+):(\w+) --dry-run=client -o yaml \|\s+(affinityctl .*)`)

// taintedNode stands in for the output of kubectl, which the quick tests do not have. The integration test of the
// guide runs the whole pipeline.
const taintedNode = `
apiVersion: v1
kind: Node
metadata: {name: dc2-a, labels: {kubernetes.io/hostname: dc2-a, topology.kubernetes.io/zone: dc2}}
spec: {taints: [{key: %s, effect: %s}]}
`

// The nodes of a failed zone still count for a spread, so a check that deletes them would call this cluster safe.
func TestZoneLoss_FindsStrictSpread(t *testing.T) {
	const page = "docs/guides/replace-class.md"
	match := zoneLossCommand.FindStringSubmatch(read(t, page))
	if match == nil {
		t.Fatalf("%s has no command that matches %s", page, zoneLossCommand)
	}
	node, impact := fmt.Sprintf(taintedNode, match[1], match[2]), match[3]

	for action, wantReported := range map[string]bool{"DoNotSchedule": true, "ScheduleAnyway": false} {
		t.Run(action, func(t *testing.T) {
			dir := t.TempDir()
			cluster := strings.ReplaceAll(read(t, "test/quick/docs/testdata/zone-loss.yaml"), "DoNotSchedule", action)
			for name, text := range map[string]string{"cluster.yaml": cluster, "node.yaml": node} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}

			report := runTranscript(t, ".", "", fmt.Sprintf("$ cd %q && %s --snapshot cluster.yaml < node.yaml", dir, impact))

			if !strings.Contains(report, "web-7c-2") {
				t.Errorf("the report does not name the evicted Pod:\n%s", report)
			}
			reported := strings.Contains(report, "would stay Pending") && strings.Contains(report, "topology spread")
			if reported != wantReported {
				t.Errorf("the spread keeps Pods Pending: %t, want %t:\n%s", reported, wantReported, report)
			}
		})
	}
}
