package placement_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func TestPreview_Informative(t *testing.T) {
	nodes := []any{node("x"), node("y"), node("z")}
	hidden := []any{node("x", cordoned), node("y"), node("z")}
	web := podsWithTag("x", "web", 1)
	tests := []struct {
		reason  string
		state   []any
		value   string
		options placement.Options
		want    string // empty if the preview is informative
		affine  string
	}{
		{"the preferred node is a candidate", slices.Concat(nodes, web), likesWeb, placement.Options{}, "", ""},
		{"no Pod has the preferred tag", nodes, likesWeb, placement.Options{}, "", ""},
		{"one candidate", append(web, node("x")), likesWeb, placement.Options{}, "only 1 candidates", ""},
		{"candidates in lower tiers count as alternatives", slices.Concat(nodes, web), likesWeb, placement.Options{}, "", ""},
		{"none", []any{node("x", cordoned)}, likesWeb, placement.Options{}, "only 0 candidates", ""},
		{"the preferred node was dropped", slices.Concat(hidden, web), likesWeb, placement.Options{}, "preferred node not a candidate: dropped by unschedulable", "x"},
		{"with Explain, the reason names the first stage that dropped it", slices.Concat(hidden, web), likesWeb, placement.Options{Explain: true}, "preferred node not a candidate: dropped by unschedulable", "x"},
		{"a node with a better score was dropped", slices.Concat(hidden, podsWithTag("x", "web", 2), podsWithTag("y", "web", 1)), likesWeb, placement.Options{}, "preferred node not a candidate: dropped by unschedulable", "x"},
		{"a node with an equal score remains", slices.Concat(hidden, web, podsWithTag("y", "web", 1)), likesWeb, placement.Options{}, "", ""},
		{"Options.Nodes excludes the preferred node", slices.Concat(nodes, web), likesWeb, placement.Options{Nodes: []string{"y", "z"}}, "preferred node not a candidate: not among the selected nodes", "x"},
		{"a Pod with only requirements", slices.Concat(hidden, web, podsWithTag("y", "web", 1)), withWeb, placement.Options{}, "", ""},
		{"a Pod without binary affinity", slices.Concat(hidden, web), `{}`, placement.Options{}, "", ""},
	}
	for _, tt := range tests {
		t.Run(tt.reason, func(t *testing.T) {
			p := cluster(tt.state...).Preview(request(t, pod("new", binary(tt.value))), tt.options)
			if p.Informative != (tt.want == "") {
				t.Errorf("informative is %v", p.Informative)
			}
			if diff := cmp.Diff([]string{tt.want, tt.affine}, []string{p.InformativeReason, p.AffineNode}); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestPreview_FirstOfGroup(t *testing.T) {
	first := pod("new", withTags("web"), binary(withWeb))
	tests := []struct {
		reason string
		state  []any
		pod    *v1.Pod
		want   []string
	}{
		{"the Pod requires a tag that only it has", []any{node("x")}, first, []string{"web"}},
		{"another Pod has the tag", append(podsWithTag("x", "web", 1), node("x", cordoned), node("y")), first, nil},
		{"a Pod without the tag is not the first of its group", []any{node("x")}, pod("new", binary(withWeb)), nil},
		{"an earlier stage dropped every node", []any{node("x", cordoned)}, first, nil},
	}
	for _, tt := range tests {
		t.Run(tt.reason, func(t *testing.T) {
			for _, explain := range []bool{false, true} {
				p := cluster(tt.state...).Preview(request(t, tt.pod), placement.Options{Explain: explain})
				if diff := cmp.Diff(tt.want, p.FirstOfGroup); diff != "" {
					t.Errorf("explain %v (-want +got):\n%s", explain, diff)
				}
			}
		})
	}
}

func TestPreview_FullCountsSatisfyingNodes(t *testing.T) {
	full := func(name string) any { return pod("full-"+name, on(name), asks("cpu", "4")) }
	satisfied := slices.Concat([]any{node("x"), node("y"), node("z"), full("x"), full("y")}, podsWithTag("x", "web", 1), podsWithTag("y", "web", 1))
	tests := []struct {
		reason string
		state  []any
		pod    *v1.Pod
		code   int
		want   string
	}{
		{"two nodes satisfy the requirement, and both are full", satisfied, pod("new", asks("cpu", "1"), binary(withWeb)), 507, "counting only the 2 nodes that satisfy require_with_tag web"},
		{"one node satisfies the requirements, and it is full", append(satisfied, pod("job", on("y"), withTags("batch"))), pod("new", asks("cpu", "1"), binary(`{"require_with_tag":["web"],"require_without_tag":["batch","noisy"]}`)), 507,
			"counting only the 1 node that satisfies require_with_tag web and require_without_tag batch, noisy"},
		{"a preference excludes no node", []any{node("x"), full("x")}, pod("new", asks("cpu", "1"), binary(likesWeb)), 507, ""},
		{"a quota is the limit", append(podsWithTag("x", "web", 1), node("x"), quota("pods=1", "pods=1")), pod("new", binary(withWeb)), 507, ""},
		{"a conflict is not a shortage", []any{node("x"), full("x")}, pod("new", asks("cpu", "1"), binary(withWeb)), 409, ""},
	}
	for _, tt := range tests {
		t.Run(tt.reason, func(t *testing.T) {
			p := ask(t, cluster(tt.state...), tt.pod)
			if p.Verdict.Code() != tt.code || p.Full != tt.want {
				t.Errorf("got %d %q, want %d %q", p.Verdict.Code(), p.Full, tt.code, tt.want)
			}
		})
	}
}
