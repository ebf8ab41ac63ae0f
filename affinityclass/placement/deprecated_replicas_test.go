package placement_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// Replicas with the same Request share the state of the filters. That must not change the result.
func TestFitReplicas_SharedRequestAgreesWithSeparateOnes(t *testing.T) {
	random := rand.New(rand.NewPCG(draws.Seed(t), 0))
	randomPod := func(name string) *v1.Pod {
		anyApp := func() string { return fmt.Sprint("app-", random.IntN(2)) }
		anyKey := func() string { return []string{v1.LabelHostname, v1.LabelTopologyZone}[random.IntN(2)] }
		p := pod(name, app(anyApp()))
		for _, change := range []func(*v1.Pod){
			near(anyApp(), anyKey()), apart(anyApp(), anyKey()), spreads(anyApp(), anyKey(), 1), hostPort(80), asks(v1.ResourceCPU, "1"), selects(v1.LabelTopologyZone, "z0"),
		} {
			if random.IntN(3) == 0 {
				change(p)
			}
		}
		return p
	}
	for n := range 2000 {
		s := placement.NewSnapshot()
		for i := range 6 {
			s.SetNode(node(nodeName(i), zone(fmt.Sprint("z", random.IntN(3))), allocatable(v1.ResourceCPU, "2")))
		}
		for i := range random.IntN(4) {
			existing := randomPod(fmt.Sprint("existing-", i))
			on(nodeName(random.IntN(6)))(existing)
			s.SetPod(existing)
		}
		var shared, separate []placement.Replica
		for range 2 {
			template := randomPod("new")
			one := request(t, template.DeepCopy())
			for range 1 + random.IntN(6) {
				first := nodeName(random.IntN(8))
				shared = append(shared, placement.Replica{Request: one, Node: first})
				separate = append(separate, placement.Replica{Request: request(t, template.DeepCopy()), Node: first})
			}
		}
		fit := func(replicas []placement.Replica) (results []string) {
			s.FitReplicas(replicas, placement.ReplicaOptions{Vacant: n%4 == 0})
			for _, r := range replicas {
				if results = append(results, r.Node); r.Reason != nil {
					results = append(results, r.Reason.Stage)
				}
			}
			return results
		}
		if diff := cmp.Diff(fit(separate), fit(shared)); diff != "" {
			t.Fatalf("case %d (-separate +shared):\n%s", n, diff)
		}
	}
}
