package affinityclass_test

import (
	"encoding/json"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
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

func TestCompile_ToleratesReservedTaints(t *testing.T) {
	const anyValue, oneValue = "{key: gpu, effect: NoSchedule}", "{key: gpu, value: a100, effect: NoExecute}"
	for _, tt := range []struct{ name, taints, written, want string }{
		{"a taint without a value", anyValue, "", "{key: gpu, operator: Exists, effect: NoSchedule}"},
		{"a taint with a value", oneValue, "", oneValue},
		{"the written tolerations come first", oneValue, "{key: spot, operator: Exists}", "{key: spot, operator: Exists}, " + oneValue},
		{"a toleration of another value", oneValue, "{key: gpu, value: t4}", "{key: gpu, value: t4}, " + oneValue},
		{"one of two taints is written", anyValue + ", " + oneValue, anyValue, anyValue + ", " + oneValue},
		{"a written toleration limits the value", anyValue, "{key: gpu, value: t4}", "{key: gpu, value: t4}"},
		{"a written toleration limits the time", oneValue, "{key: gpu, operator: Exists, effect: NoExecute, tolerationSeconds: 60}",
			"{key: gpu, operator: Exists, effect: NoExecute, tolerationSeconds: 60}"},
		{"a toleration of everything", anyValue + ", " + oneValue, "{operator: Exists}", "{operator: Exists}"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var object v1alpha1.AffinityClass
			var want []v1alpha1.Toleration
			spec := "{spec: {nodeSelector: {pool: gpu}, tolerations: [" + tt.written + "], exclusive: {taints: [" + tt.taints + "]}}}"
			if err := errors.Join(yaml.UnmarshalStrict([]byte(spec), &object), yaml.UnmarshalStrict([]byte("["+tt.want+"]"), &want)); err != nil {
				t.Fatal(err)
			}

			class, err := affinityclass.Compile(&object)
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, class.Scheduling().Tolerations); diff != "" {
				t.Errorf("tolerations (-want +got):\n%s", diff)
			}
		})
	}
}
