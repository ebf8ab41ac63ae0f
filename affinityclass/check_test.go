package affinityclass_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func compile(t testing.TB, c *v1alpha1.AffinityClass) *affinityclass.Class {
	t.Helper()
	compiled, err := affinityclass.Compile(c)
	if err != nil {
		t.Fatal(err)
	}
	return compiled
}

func TestCheck(t *testing.T) {
	fast := compile(t, objects.Class("fast", map[string]string{"zone": "dc1", "disk": "ssd", "empty": ""}))
	violation := func(key, want, got, seen string) affinityclass.Violation {
		return affinityclass.Violation{Class: "fast", Field: "spec.nodeSelector", Key: key, Want: want, Got: got, Seen: seen,
			Message: "nodeSelector " + key + "=" + want + " is required, " + seen}
	}
	tests := []struct {
		name   string
		pod    map[string]string
		want   []affinityclass.Violation
		reason string
	}{
		{"a Pod with every pair keeps the contract", map[string]string{"zone": "dc1", "disk": "ssd", "empty": ""}, nil, ""},
		{"more pairs than the class asks for are welcome", map[string]string{"zone": "dc1", "disk": "ssd", "empty": "", "cpu": "amd"}, nil, "they only narrow"},
		{"every missing pair is named, sorted by key", nil, []affinityclass.Violation{
			violation("disk", "ssd", "", `found none`),
			violation("empty", "", "", `found none`),
			violation("zone", "dc1", "", `found none`),
		}, "one answer says all there is to mend"},
		{"another value is named with the value found", map[string]string{"zone": "dc2", "disk": "ssd", "empty": ""}, []affinityclass.Violation{
			violation("zone", "dc1", "dc2", `found "dc2"`),
		}, ""},
		{"an empty value is not an absent key", map[string]string{"zone": "", "disk": "ssd", "empty": ""}, []affinityclass.Violation{
			violation("zone", "dc1", "", `found ""`),
		}, "both are legal in a Pod and mean different nodes"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got := fast.Check(affinityclass.Constraints{NodeSelector: tt.pod})
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("%s\n%s", tt.reason, diff)
			}
		})
	}
}

func TestCheck_NoAllocationWhenSatisfied(t *testing.T) {
	c := compile(t, objects.Class("dc1", map[string]string{"zone": "dc1"}))
	pod := affinityclass.Constraints{NodeSelector: map[string]string{"zone": "dc1"}}
	if allocs := testing.AllocsPerRun(100, func() { c.Check(pod) }); allocs != 0 {
		t.Errorf("got %v allocations, want none", allocs)
	}
}

func TestCompile_RejectsEmptySelector(t *testing.T) {
	_, err := affinityclass.Compile(objects.Class("none", nil))
	if !errors.Is(err, affinityclass.ErrNoSelector) {
		t.Fatalf("got %v, want ErrNoSelector", err)
	}
}

func TestCompile_CopiesInput(t *testing.T) {
	selector := map[string]string{"zone": "dc1"}
	c := compile(t, objects.Class("dc1", selector))
	selector["zone"] = "dc2"
	if broken := c.Check(affinityclass.Constraints{NodeSelector: map[string]string{"zone": "dc1"}}); broken != nil {
		t.Errorf("a change of the API object changed the class: %v", broken)
	}
}

func TestContradicts(t *testing.T) {
	dc1 := compile(t, objects.Class("dc1", map[string]string{"zone": "dc1"}))
	dc2 := compile(t, objects.Class("dc2", map[string]string{"zone": "dc2"}))
	ssd := compile(t, objects.Class("ssd", map[string]string{"disk": "ssd"}))
	if !dc1.Contradicts(dc2) || !dc2.Contradicts(dc1) {
		t.Error("two values of one label were not a contradiction")
	}
	if dc1.Contradicts(ssd) || dc1.Contradicts(dc1) {
		t.Error("classes that share nodes were a contradiction")
	}
}

func TestAction_DefaultsToDeny(t *testing.T) {
	if got := compile(t, objects.Class("dc1", map[string]string{"zone": "dc1"})).Action(); got != v1alpha1.Deny {
		t.Errorf("got %q, want Deny: a class stored without an action must not be the laxer", got)
	}
}

// in returns a requirement with the In operator.
func in(key string, values ...string) corev1.NodeSelectorRequirement {
	return corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}
}

func affinity(requirements ...corev1.NodeSelectorRequirement) affinityclass.Constraints {
	required := &corev1.NodeSelector{}
	for _, r := range requirements {
		required.NodeSelectorTerms = append(required.NodeSelectorTerms, corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{r}})
	}
	return affinityclass.Constraints{Affinity: &affinityclass.Affinity{NodeAffinity: &affinityclass.NodeAffinity{Required: required}}}
}

func either(name string, zones ...string) *v1alpha1.AffinityClass {
	c := &v1alpha1.AffinityClass{}
	c.Name = name
	for _, zone := range zones {
		c.Spec.NodeSelectorTerms = append(c.Spec.NodeSelectorTerms, v1alpha1.NodeSelectorTerm{
			MatchExpressions: []v1alpha1.NodeSelectorRequirement{{Key: "zone", Operator: corev1.NodeSelectorOpIn, Values: []string{zone}}}})
	}
	return c
}

func TestCheck_ComparesMeaningNotText(t *testing.T) {
	dc1 := compile(t, objects.Class("dc1", map[string]string{"zone": "dc1"}))
	dc12 := compile(t, either("dc12", "dc1", "dc2"))
	unknown := corev1.NodeSelectorRequirement{Key: "metadata.name", Operator: "Matches", Values: []string{"n"}}
	byField := func(r corev1.NodeSelectorRequirement) affinityclass.Constraints {
		return requiring(nil, []corev1.NodeSelectorTerm{{MatchFields: []corev1.NodeSelectorRequirement{r}}})
	}
	missing := []string{"nodeSelector zone=dc1 is required, found none"}
	tests := []struct {
		name   string
		class  *affinityclass.Class
		pod    affinityclass.Constraints
		want   []string // messages
		reason string
	}{
		{"an operator that knows only affinity keeps a class by it", dc1, affinity(in("zone", "dc1")), nil, "Strimzi and etcd have no nodeSelector"},
		{"an affinity that allows more does not", dc1, affinity(in("zone", "dc1", "dc2")),
			[]string{"nodeSelector zone=dc1 is required, not implied by affinity"}, ""},
		{"nor one of whose terms allows more", dc1, affinity(in("zone", "dc1"), in("disk", "ssd")),
			[]string{"nodeSelector zone=dc1 is required, not implied by affinity"}, "terms are ORed"},
		{"selector and affinity count together", dc12, affinityclass.Constraints{NodeSelector: map[string]string{"zone": "dc2"}, Affinity: affinity(in("disk", "ssd")).Affinity}, nil, ""},
		{"one datacenter of two is inside", dc12, affinityclass.Constraints{NodeSelector: map[string]string{"zone": "dc1"}}, nil, ""},
		{"both are", dc12, affinity(in("zone", "dc2", "dc1")), nil, ""},
		{"a third one is shown", dc12, affinity(in("zone", "dc1", "dc2", "dc3")),
			[]string{`a node with zone=dc3 would be accepted by the Pod but is outside class "dc12"`}, "the witness"},
		{"no constraint at all allows a node without labels", dc12, affinityclass.Constraints{},
			[]string{`a node with no labels would be accepted by the Pod but is outside class "dc12"`}, ""},
		{"a Pod that no node can satisfy is inside everything", dc1, affinity(), nil, "no terms match nothing: it stays pending"},
		{"a term with only an unknown operator may match every node", dc1, affinity(in("zone", "dc1"), unknown),
			[]string{"nodeSelector zone=dc1 is required, not implied by affinity"}, "a newer Kubernetes may know the operator"},
		{"the known requirements of such a term still count", dc1,
			requiring(nil, []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{unknown, in("zone", "dc1")}}, {}}), nil, ""},
		{"an unknown node field may match every node", dc1, byField(in("metadata.uid", "a")), missing, ""},
		{"an unknown operator on the node's name may match every node", dc1, byField(unknown), missing, ""},
		{"a list of node names may match nodes outside the class", dc1, byField(in("metadata.name", "n1", "n2")), missing, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var got []string
			for _, violation := range tt.class.Check(tt.pod) {
				got = append(got, violation.Message)
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("%s\n%s", tt.reason, diff)
			}
		})
	}
}

func TestCheck_HugeAffinity(t *testing.T) {
	var terms []corev1.NodeSelectorRequirement
	for i := range 5000 {
		values := make([]string, 16)
		for j := range values {
			values[j] = fmt.Sprintf("v%d-%d", i, j)
		}
		terms = append(terms, in(fmt.Sprintf("k%d", i), values...))
	}
	if got := compile(t, objects.Class("dc1", map[string]string{"zone": "dc1"})).Check(affinity(terms...)); len(got) != 1 {
		t.Fatalf("got %v", got)
	}
}

// Node affinity only narrows the nodes of a nodeSelector, so its size must not get a Pod denied.
func TestChecks_NodeSelectorSufficesBesideATooComplexAffinity(t *testing.T) {
	dc1 := compile(t, objects.Class("dc1", map[string]string{"zone": "dc1"}))
	dc2 := compile(t, objects.Class("dc2", map[string]string{"zone": "dc2"}))
	pod := affinity(in("rack", slices.Repeat([]string{"r"}, 200_000)...))
	pod.NodeSelector = map[string]string{"zone": "dc1"}

	if violations := dc1.Check(pod); len(violations) > 0 {
		t.Errorf("it violates its class: %v", violations)
	}
	if _, leaves := affinityclass.NewAllowedNodes([]string{"dc1"}, []*affinityclass.Class{dc1}).Check(pod); leaves {
		t.Error("it leaves its allowed classes")
	}
	if asked := affinityclass.NewChecker(pod); !asked.Avoids(dc2) {
		t.Error("it reaches the nodes of another zone")
	}
	if injection, err := affinityclass.Inject(podWith(pod), dc1); injection != nil || err != nil {
		t.Errorf("injection gives %+v, %v", injection, err)
	}
}

func TestContradicts_WithTerms(t *testing.T) {
	dc12, dc23, dc34 := compile(t, either("dc12", "dc1", "dc2")), compile(t, either("dc23", "dc2", "dc3")), compile(t, either("dc34", "dc3", "dc4"))
	dc1 := compile(t, objects.Class("dc1", map[string]string{"zone": "dc1"}))
	stored := either("dc12-or-none", "dc1", "dc2") // gets an empty term, which the CRD would reject
	stored.Spec.NodeSelectorTerms = append(stored.Spec.NodeSelectorTerms, v1alpha1.NodeSelectorTerm{})
	loose := compile(t, stored)
	for _, tt := range []struct {
		a, b *affinityclass.Class
		want bool
	}{{dc12, dc23, false}, {dc12, dc34, true}, {dc1, dc12, false}, {dc12, dc1, false}, {dc1, dc34, true}, {loose, dc34, true}, {dc34, loose, true}} {
		if got := tt.a.Contradicts(tt.b); got != tt.want {
			t.Errorf("%s contradicts %s: got %v", tt.a.Name(), tt.b.Name(), got)
		}
	}
}

func TestCheck_StopsAfterBudgetIsExhausted(t *testing.T) {
	selector := map[string]string{}
	for i := range 16 {
		selector[fmt.Sprintf("key-%02d", i)] = "v"
	}
	c := compile(t, objects.Class("dc1", selector))
	// Parsing this many values alone exceeds the budget.
	values := make([]string, 60_000)
	for i := range values {
		values[i] = fmt.Sprintf("v%d", i)
	}
	got := c.Check(affinity(in("zone", values...)))
	if len(got) != 16 {
		t.Fatalf("got %d violations", len(got))
	}
	for _, violation := range got {
		if violation.Got != affinityclass.NotImplied {
			t.Errorf("%s: %s", violation.Key, violation.Message)
		}
	}
}
