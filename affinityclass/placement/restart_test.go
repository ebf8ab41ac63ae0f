package placement_test

import (
	"fmt"
	"testing"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// restartOne returns the result of creating one Pod that has a high priority.
func restartOne(t *testing.T, s *placement.Snapshot, limit int64, change ...func(*v1.Pod)) placement.RestartResult {
	t.Helper()
	object := pod("new", change...)
	object.Spec.Priority = new(int32(100))
	request, err := placement.FromNewPod(object)
	if err != nil {
		t.Fatal(err)
	}
	request.Generated = true

	restart := placement.Restart{Name: "new", Replicas: []placement.Replica{{Request: request}}}
	return s.Restart([]placement.Restart{restart}, placement.Options{Limit: limit})[0]
}

func TestRestart_PreemptsOnlyThePodsInTheWay(t *testing.T) {
	type changes = []func(*v1.Pod)
	for name, tt := range map[string]struct{ request, victim changes }{
		"resources":         {changes{asks(v1.ResourceCPU, "2")}, changes{asks(v1.ResourceCPU, "3")}},
		"host port":         {changes{hostPort(80)}, changes{hostPort(80)}},
		"own anti-affinity": {changes{apart("victim", v1.LabelHostname)}, nil},
		"its anti-affinity": {nil, changes{apart("new", v1.LabelHostname)}},
	} {
		t.Run(name, func(t *testing.T) {
			s := placement.NewSnapshot()
			s.SetNode(node("a"))
			s.SetPod(pod("before", on("a")))
			s.SetPod(pod("victim", append(tt.victim, on("a"))...))
			s.SetPod(pod("way-behind", on("a")))

			result := restartOne(t, s, 0, tt.request...)
			if fmt.Sprint(result.Victims) != "[shop/victim]" || result.Reasons != nil {
				t.Errorf("got %+v, want only shop/victim to be preempted", result)
			}
		})
	}
}

func TestRestart_PodThatFitsNowhereTakesLinearWork(t *testing.T) {
	const nodes, stepsPerNode = 300, 50
	s := placement.NewSnapshot()
	for i := range nodes {
		name := fmt.Sprint("n", i)
		s.SetNode(node(name))
		s.SetPod(pod(name, on(name)))
	}

	result := restartOne(t, s, nodes*stepsPerNode, asks(v1.ResourceCPU, "5"), spreads("new", v1.LabelHostname, 1))
	if len(result.Reasons) != 1 || result.Reasons[0].Stage != placement.StageResources || len(result.Unknown) > 0 {
		t.Errorf("got %+v, want a lack of resources within the step limit", result)
	}
}
