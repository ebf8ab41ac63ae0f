package affinityclass_test

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

func TestAvoids_AgreesWithSchedulerMatcher(t *testing.T) {
	random, nodes := rand.New(rand.NewPCG(draws.Seed(t), 1)), allNodes()
	classes, outcomes := 1000, map[bool]int{}
	if testing.Short() {
		classes = 50
	}
	for range classes {
		selector, terms := randomConstraints(random, false)
		spec, err := json.Marshal(map[string]any{"nodeSelector": selector, "nodeSelectorTerms": terms})
		if err != nil {
			t.Fatal(err)
		}
		class, inClass := compileSpec(t, "c", spec), schedulerMatcher(requiring(selector, terms))
		members := slices.DeleteFunc(slices.Clone(nodes), func(node *corev1.Node) bool { return !inClass(node) })
		for range 20 {
			pod := requiring(randomConstraints(random, true))
			asked := affinityclass.NewChecker(pod)
			got, want := asked.Avoids(class), !slices.ContainsFunc(members, schedulerMatcher(pod))
			if outcomes[got]++; got != want {
				text, _ := json.Marshal(pod)
				t.Fatalf("Pod %s, class %s: avoids is %t, want %t", text, spec, got, want)
			}
		}
	}
	if outcomes[true] < classes || outcomes[false] < classes {
		t.Errorf("the cases are one-sided: %v", outcomes)
	}
}

func TestReachesReserved_Tolerations(t *testing.T) {
	anyValue := compileSpec(t, "any", []byte(`{nodeSelector: {gpu: "true"}, exclusive: {taints: [{key: other, effect: NoExecute}, {key: gpu, effect: NoSchedule}]}}`))
	oneValue := compileSpec(t, "one", []byte(`{nodeSelector: {gpu: "true"}, exclusive: {taints: [{key: gpu, value: "8", effect: NoSchedule}]}}`))
	for toleration, want := range map[corev1.Toleration][2]bool{
		{Operator: "Exists"}:                                  {true, true},
		{Operator: "Exists", Effect: "NoSchedule"}:            {true, true},
		{Operator: "Exists", Effect: "NoExecute"}:             {true, false},
		{Key: "gpu", Operator: "Exists"}:                      {true, true},
		{Key: "gpu", Value: "8"}:                              {true, true},
		{Key: "gpu", Value: "4"}:                              {true, false},
		{Key: "gpu", Operator: "Gt", Value: "4"}:              {true, true},
		{Key: "gpu", Operator: "Exists", Effect: "NoExecute"}: {false, false},
		{Key: "spot", Operator: "Exists"}:                     {false, false},
	} {
		for i, class := range []*affinityclass.Class{anyValue, oneValue} {
			asked := affinityclass.NewChecker(affinityclass.Constraints{})
			if _, got := asked.ReachesReserved(class, []corev1.Toleration{toleration}); got != want[i] {
				t.Errorf("%+v on class %s: got %t, want %t", toleration, class.Name(), got, want[i])
			}
		}
	}
}
