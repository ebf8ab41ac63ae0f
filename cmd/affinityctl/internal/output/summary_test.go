package output_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

func TestMergeCauses_PrintsEachFactOnce(t *testing.T) {
	const zone = "nodeSelector topology.kubernetes.io/zone=a not satisfied"
	selector := output.Obstacle{Stage: "node_selector", Rule: zone, Text: zone, Nodes: 5}
	pod := func(name string, obstacles ...output.Obstacle) output.Cause {
		return output.Cause{Kind: "Pod", Names: []string{name}, Problem: "no node fits", Obstacles: obstacles}
	}

	var p output.SummaryPrinter
	p.Causes(output.MergeCauses([]output.Cause{
		pod("a", output.Obstacle{Rule: "not enough free cpu", Text: "cpu requests 2, only 1 free", Nodes: 2}, selector),
		pod("b", output.Obstacle{Rule: "host port 80 taken", Text: "host port 80 taken", Nodes: 2}, selector),
		pod("c", output.Obstacle{Rule: "not enough free cpu", Text: "cpu requests 3, only 1 free", Nodes: 2}, selector),
	}))

	const want = `Pod a, c: no node fits
  2 node(s): not enough free cpu
  5 node(s): nodeSelector topology.kubernetes.io/zone=a not satisfied
Pod b: no node fits
  2 node(s): host port 80 taken
  5 node(s): node selector, as above
`
	if diff := cmp.Diff(want, p.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSummaryPrinter_KeepsLinesShort(t *testing.T) {
	long := strings.Repeat("n", 50)
	var p output.SummaryPrinter
	p.Line(0, output.ListBetween("on ", slices.Repeat([]string{long}, 5), "."))
	p.Line(2, strings.Join(slices.Repeat([]string{long}, 4), "; "))

	want := "on " + long + ", " + long + " and 3 more.\n  " + long + "; " + long + "; " + long + ";\n    " + long + "\n"
	if diff := cmp.Diff(want, p.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
