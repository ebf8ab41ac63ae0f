package affinityclass_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

func compiled(t *testing.T, name string, spec v1alpha1.AffinityClassSpec) *affinityclass.Class {
	t.Helper()
	class := &v1alpha1.AffinityClass{Spec: spec}
	class.Name = name
	c, err := affinityclass.Compile(class)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func zones(values ...string) affinityclass.Constraints {
	selector := &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{
		{Key: "zone", Operator: corev1.NodeSelectorOpIn, Values: values}}}}}
	return affinityclass.Constraints{Affinity: &affinityclass.Affinity{NodeAffinity: &affinityclass.NodeAffinity{Required: selector}}}
}

func TestAllowedClasses_IsUnionOfClasses(t *testing.T) {
	dc1 := compiled(t, "dc1", v1alpha1.AffinityClassSpec{NodeSelector: map[string]string{"zone": "dc1"}})
	either := compiled(t, "either", v1alpha1.AffinityClassSpec{NodeSelectorTerms: []v1alpha1.NodeSelectorTerm{{MatchExpressions: []v1alpha1.NodeSelectorRequirement{
		{Key: "zone", Operator: corev1.NodeSelectorOpIn, Values: []string{"dc2", "dc3"}}}}}})
	allowed := affinityclass.NewAllowedNodes([]string{"dc1", "either", "gone"}, []*affinityclass.Class{dc1, either})
	for _, tt := range []struct {
		name    string
		pod     affinityclass.Constraints
		outside string
	}{
		{"in one class, by its selector", affinityclass.Constraints{NodeSelector: map[string]string{"zone": "dc1"}}, ""},
		{"in the other, by its affinity", zones("dc3"), ""},
		{"in both, and in neither alone", zones("dc1", "dc2"), ""},
		{"in one and outside", zones("dc1", "dc4"), `a node with zone=dc4 would be accepted by the Pod but is in none of the allowed classes: "dc1", "either", "gone"`},
		{"anywhere", affinityclass.Constraints{}, "a node with no labels"},
	} {
		v, outside := allowed.Check(tt.pod)
		if outside != (tt.outside != "") || !strings.Contains(v.Message, tt.outside) {
			t.Errorf("%s: got %v %q", tt.name, outside, v.Message)
		}
	}
}

func TestAllowedClasses_EmptyAllowsNoNode(t *testing.T) {
	pod := affinityclass.Constraints{NodeSelector: map[string]string{"zone": "dc1"}}
	for name, allowed := range map[string]affinityclass.AllowedNodes{
		"of no list": {}, "of none": affinityclass.NewAllowedNodes(nil, nil), "of classes that do not exist": affinityclass.NewAllowedNodes([]string{"gone"}, nil),
	} {
		if _, outside := allowed.Check(pod); !outside {
			t.Errorf("allowed nodes %s lets a Pod through", name)
		}
		if class := allowed.AsClass(); class != nil {
			t.Errorf("allowed nodes %s would inject %s", name, class)
		}
	}
}

func TestAllowedClasses_NoAllocationForPlainNodeSelector(t *testing.T) {
	dc1 := compiled(t, "dc1", v1alpha1.AffinityClassSpec{NodeSelector: map[string]string{"zone": "dc1"}})
	allowed := affinityclass.NewAllowedNodes([]string{"dc1"}, []*affinityclass.Class{dc1})
	pod := affinityclass.Constraints{NodeSelector: map[string]string{"zone": "dc1"}}
	if n := testing.AllocsPerRun(100, func() { allowed.Check(pod) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestScheduling_ExpressesWholeClass(t *testing.T) {
	class := compiled(t, "both", v1alpha1.AffinityClassSpec{
		NodeSelector: map[string]string{"disk": "ssd"},
		NodeSelectorTerms: []v1alpha1.NodeSelectorTerm{
			{MatchExpressions: []v1alpha1.NodeSelectorRequirement{{Key: "zone", Operator: corev1.NodeSelectorOpIn, Values: []string{"dc1"}}}},
			{MatchExpressions: []v1alpha1.NodeSelectorRequirement{{Key: "zone", Operator: corev1.NodeSelectorOpIn, Values: []string{"dc2"}}}},
		},
	})
	given := class.Scheduling()
	pod := affinityclass.Constraints{Affinity: &affinityclass.Affinity{NodeAffinity: &given.NodeAffinity}}
	if broken := class.Check(pod); len(broken) > 0 {
		t.Errorf("its affinity alone does not keep the class: %v", broken)
	}
	if len(given.NodeSelector) != 1 || given.Tolerations == nil {
		t.Errorf("a key would be left out: %+v", given)
	}
}

func TestAllowedClasses_EmptyLabelValueNeedsTheKey(t *testing.T) {
	class := compileSpec(t, "worker", []byte(`nodeSelector: {worker: ""}`))
	if class.Has(&corev1.Node{}) {
		t.Error("a node without the label is in the class")
	}
	if _, outside := affinityclass.NewAllowedNodes([]string{"worker"}, []*affinityclass.Class{class}).Check(affinityclass.Constraints{}); !outside {
		t.Error("a Pod without the selector is inside the allowed nodes")
	}
}
