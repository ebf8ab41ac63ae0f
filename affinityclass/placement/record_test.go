package placement_test

import (
	"testing"

	v1 "k8s.io/api/core/v1"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func TestRecord_Outcomes(t *testing.T) {
	full := allocatable(v1.ResourceCPU, "0")
	for _, tt := range []struct {
		name, value, on string
		state           []any
		want            placement.Outcome
	}{
		{"no binary affinity", "", "a", []any{node("a"), node("b")}, placement.NotAsked},
		{"bound to the preferred node", `{"prefer_with_tag":["web"]}`, "a", []any{node("a"), node("b"), pod("w", on("a"), withTags("web"))}, placement.Honoured},
		{"bound to another node than the preferred one", `{"prefer_with_tag":["web"]}`, "b", []any{node("a"), node("b"), pod("w", on("a"), withTags("web"))}, placement.Outweighed},
		{"no Pod has the tag", `{"prefer_with_tag":["web"]}`, "a", []any{node("a"), node("b")}, placement.NoEffect},
		{"only one node has room", `{"prefer_with_tag":["web"]}`, "b", []any{node("a", full), node("b"), pod("w", on("a"), withTags("web"))}, placement.NoEffect},
		{"the preferred node is full", `{"prefer_with_tag":["web"]}`, "b", []any{node("a", full), node("b"), node("c"), pod("w", on("a"), withTags("web"))}, placement.CouldNot},
		{"bound to the required node", `{"require_with_tag":["web"]}`, "a", []any{node("a"), node("b"), pod("w", on("a"), withTags("web"))}, placement.Honoured},
		{"no Pod has the forbidden tag", `{"require_without_tag":["web"]}`, "a", []any{node("a"), node("b")}, placement.NoEffect},
		{"bound to a node that is not a candidate", `{"require_with_tag":["web"]}`, "b", []any{node("a"), node("b"), pod("w", on("a"), withTags("web"))}, placement.Untold},
	} {
		t.Run(tt.name, func(t *testing.T) {
			bound := pod("new", asks(v1.ResourceCPU, "1"), on(tt.on), binary(tt.value))
			record, err := cluster(tt.state...).Record(bound, placement.Options{})
			if err != nil || record.Outcome != tt.want {
				t.Errorf("%+v, %v; want %s", record, err, tt.want)
			}
			if bound.Spec.NodeName != tt.on {
				t.Error("the Pod was changed")
			}
		})
	}
}

func TestRecord_ListsAlternatives(t *testing.T) {
	s := cluster(node("a"), node("b"), node("c", taint("dedicated", "gpu", v1.TaintEffectNoSchedule)), pod("w", on("b"), withTags("web")))
	got, err := s.Record(pod("new", on("b"), binary(`{"prefer_with_tag":["web"]}`)), placement.Options{})
	if err != nil {
		t.Fatal(err)
	}
	want := &placement.Record{Namespace: "shop", Pod: "new", UID: "uid-new", Node: "b", Outcome: placement.Honoured, Why: "binary affinity score +1, worst +0",
		Nodes: 3, Candidates: 2, Best: []string{"b", "a"}, Dropped: map[string]int{placement.StageTaints: 1}, Odds: 1}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if _, err := s.Record(pod("new", on("b")), placement.Options{Limit: 1}); err == nil {
		t.Error("what was cut short is recorded")
	}
}
