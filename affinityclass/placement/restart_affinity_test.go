package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// starting returns a restart that creates Pods with the label app=NAME.
func starting(t *testing.T, name string, replicas int, change ...func(*v1.Pod)) placement.Restart {
	t.Helper()
	next := request(t, pod(name, change...))
	next.Generated = true

	restart := placement.Restart{Name: name, MaxUnavailable: replicas}
	for range replicas {
		restart.Replicas = append(restart.Replicas, placement.Replica{Request: next})
	}
	return restart
}

// moving returns a restart that deletes a running Pod, and then creates its replacement.
func moving(t *testing.T, s *placement.Snapshot, name, from string, change ...func(*v1.Pod)) placement.Restart {
	t.Helper()
	old := pod(name, on(from))
	s.SetPod(old)

	restart := starting(t, name, 1, change...)
	restart.Replicas[0].Old = request(t, old)
	return restart
}

func later(restart placement.Restart) placement.Restart {
	restart.Later = true
	return restart
}

func prefersZone(name string) func(*v1.Pod) {
	inZone := v1.NodeSelectorRequirement{Key: v1.LabelTopologyZone, Operator: v1.NodeSelectorOpIn, Values: []string{name}}
	term := v1.PreferredSchedulingTerm{Weight: 100, Preference: v1.NodeSelectorTerm{MatchExpressions: []v1.NodeSelectorRequirement{inZone}}}
	return func(p *v1.Pod) {
		affinity(p).NodeAffinity = &v1.NodeAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []v1.PreferredSchedulingTerm{term}}
	}
}

// summarize returns the outcome of a restart, and what a report would blame for it.
func summarize(result placement.RestartResult) string {
	switch {
	case result.Full:
		return "lacks room"
	case result.Reasons != nil:
		return "fails: " + result.Reasons[0].Stage
	case result.DependsOnRoom:
		return "may lack room"
	case len(result.Unknown) > 0:
		return "unknown: " + strings.Join(result.Unknown, "; ")
	}
	return "runs"
}

// The pool is so large that any other Pod would get one of its first nodes, which are all in zone z0.
func TestRestart_ScoresAllNodesForThePodThatAnotherFollows(t *testing.T) {
	const nodesPerZone = 40
	for preferred, want := range map[string]string{"z1": "runs", "z0": "fails: " + placement.StageAffinity} {
		s := placement.NewSnapshot()
		for i := range 2 * nodesPerZone {
			s.SetNode(node(nodeName(i), zone(fmt.Sprint("z", i/nodesPerZone))))
		}
		db := moving(t, s, "db", nodeName(nodesPerZone), prefersZone(preferred))
		web := starting(t, "web", 1, selects(v1.LabelTopologyZone, "z1"), near("db", v1.LabelTopologyZone))

		if got := summarize(s.Restart([]placement.Restart{db, later(web)}, placement.Options{})[1]); got != want {
			t.Errorf("db prefers %s: got %q, want %q", preferred, got, want)
		}
	}
}

// db prefers the only node of zone z1. Of more than 100 nodes, the scheduler scores only some, and may miss that one.
func TestRestart_FollowedPodMayMissItsBestNodeInALargePool(t *testing.T) {
	for nodes, want := range map[int]string{100: "runs", 200: "unknown: "} {
		s := cluster(node("best", zone("z1")))
		for i := range nodes - 1 {
			s.SetNode(node(nodeName(i), zone("z0")))
		}
		db := moving(t, s, "db", "best", prefersZone("z1"))
		web := starting(t, "web", 1, selects(v1.LabelTopologyZone, "z1"), near("db", v1.LabelTopologyZone))

		if got := summarize(s.Restart([]placement.Restart{db, later(web)}, placement.Options{})[1]); !strings.HasPrefix(got, want) {
			t.Errorf("%d nodes: got %q, want %q", nodes, got, want)
		}
	}
}

// The scheduler may put db on any of the nodes, and only that of zone z0 suits web. Which trials do so depends on the
// number of nodes.
func TestRestart_ConflictInSomeOrdersIsNoLackOfRoom(t *testing.T) {
	for suitable := 1; suitable <= 6; suitable++ {
		s := cluster(node("other", zone("z1")), node("old", zone("z0"), taint("retired", "", v1.TaintEffectNoSchedule)))
		for i := range suitable {
			s.SetNode(node(nodeName(i), zone("z0")))
		}
		db := moving(t, s, "db", "old")
		web := starting(t, "web", 1, selects(v1.LabelTopologyZone, "z0"), near("db", v1.LabelTopologyZone))

		got := summarize(s.Restart([]placement.Restart{db, later(web)}, placement.Options{})[1])
		if !strings.HasPrefix(got, "unknown: ") || !strings.Contains(got, "pod affinity") {
			t.Errorf("%d suitable nodes: got %q, want a doubt about the Pod affinity", suitable, got)
		}
	}
}

func TestRestart_BlamesRoomOnlyIfItReleasesTheStalledRollout(t *testing.T) {
	small, large := asks(v1.ResourceCPU, "1"), asks(v1.ResourceCPU, "3")
	inZone := selects(v1.LabelTopologyZone, "z0")
	const conflict = "fails: " + placement.StageAffinity

	type changes = []func(*v1.Pod)
	for name, tt := range map[string]struct {
		db, web changes
		want    string
	}{
		"db fits":                            {changes{inZone, small}, nil, "runs"},
		"db waits for room":                  {changes{inZone, large}, nil, "lacks room"},
		"db has gone to another zone":        {changes{prefersZone("z0"), large}, nil, conflict},
		"web lacks room":                     {changes{inZone, small}, changes{large}, "lacks room"},
		"web lacks room, and db has gone":    {changes{prefersZone("z0"), large}, changes{large}, conflict},
		"web lacks room, and db has to move": {changes{selects(v1.LabelTopologyZone, "z1")}, changes{large}, conflict},
	} {
		t.Run(name, func(t *testing.T) {
			s := cluster(node("a", zone("z0")), node("b", zone("z1")), pod("neighbour", on("a"), asks(v1.ResourceCPU, "2")))
			db := moving(t, s, "db", "a", tt.db...)
			web := starting(t, "web", 1, append(tt.web, inZone, near("db", v1.LabelTopologyZone))...)

			if got := summarize(s.Restart([]placement.Restart{db, later(web)}, placement.Options{})[1]); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

// db does not restart, and has no other node. With free resources, it would not have been preempted.
func TestRestart_AffinityThatAPreemptionBreaksIsALackOfRoom(t *testing.T) {
	large := asks(v1.ResourceCPU, "3")
	for name, recreate := range map[string]func(types.NamespacedName) *placement.Request{
		"its replacement is not simulated": nil,
		"its replacement finds no node":    func(types.NamespacedName) *placement.Request { return starting(t, "db", 1, large).Replicas[0].Request },
	} {
		t.Run(name, func(t *testing.T) {
			s := cluster(node("a", zone("z0")), pod("db", on("a"), large))
			urgent := starting(t, "urgent", 1, large, func(p *v1.Pod) { p.Spec.Priority = new(int32(100)) })
			urgent.Recreate = recreate
			web := starting(t, "web", 1, near("db", v1.LabelTopologyZone))

			if got := summarize(s.Restart([]placement.Restart{urgent, later(web)}, placement.Options{})[1]); got != "lacks room" {
				t.Errorf("got %q, want a lack of room", got)
			}
		})
	}
}

func TestRestart_RivalsOfAnAffinityAreItsTargets(t *testing.T) {
	s := cluster(node("a", zone("z0")), node("b", zone("z1")))
	inZone := selects(v1.LabelTopologyZone, "z0")
	unrelated := starting(t, "unrelated", 1, inZone)
	db := moving(t, s, "db", "a", selects(v1.LabelTopologyZone, "z1"))
	web := starting(t, "web", 1, inZone, near("db", v1.LabelTopologyZone))

	if got := s.Restart([]placement.Restart{unrelated, db, later(web)}, placement.Options{})[2].Rivals; !slices.Equal(got, []int{1}) {
		t.Errorf("got the rivals %v, want only db", got)
	}
}
