package nodeset_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/nodeset"
)

func TestNevers(t *testing.T) {
	expressions := func(all ...corev1.NodeSelectorRequirement) corev1.NodeSelectorTerm {
		return corev1.NodeSelectorTerm{MatchExpressions: all}
	}
	fields := func(all ...corev1.NodeSelectorRequirement) corev1.NodeSelectorTerm {
		return corev1.NodeSelectorTerm{MatchFields: all}
	}
	is := func(key string, operator corev1.NodeSelectorOperator, values ...string) corev1.NodeSelectorRequirement {
		return corev1.NodeSelectorRequirement{Key: key, Operator: operator, Values: values}
	}
	tests := []struct {
		name string
		term corev1.NodeSelectorTerm
		want string // empty if some node matches
	}{
		{"one that a node can match", expressions(is("ver", "Gt", "150")), ""},
		{"a comparison with a fraction", expressions(is("ver", "Gt", "150.1")), "matchExpressions[0] (ver Gt 150.1): the value is not a non-negative integer, so it matches no node"},
		{"with what no integer is above", expressions(is("ver", "Exists"), is("ver", "Gt", "9223372036854775807")), "matchExpressions[1] (ver Gt 9223372036854775807): no label value satisfies this comparison, so it matches no node"},
		{"a value that no label has", expressions(is("ver", "In", "a b")), "matchExpressions[0] (ver In a b): the label key or value is invalid, so it matches no node"},
		{"an operator without what it wants", expressions(is("ver", "In")), "matchExpressions[0] (ver In): the operator or the number of values is invalid, so it matches no node"},
		{"no requirement", expressions(), "the term is empty, so it matches no node"},
		{"values that exclude each other", expressions(is("a", "Exists"), is("ver", "In", "1"), is("ver", "In", "2")), "its requirements on ver contradict each other"},
		{"a range with nothing inside", expressions(is("ver", "Gt", "5"), is("ver", "Lt", "6")), "its requirements on ver contradict each other"},
		{"what the nodeSelector excludes", expressions(is("zone", "NotIn", "dc1")), "its requirements on zone contradict the nodeSelector"},
		{"a field that a node has not", fields(is("metadata.uid", "In", "x")), "matchFields[0] (metadata.uid In x): the only supported field is metadata.name, so it matches no node"},
		{"two names", fields(is("metadata.name", "In", "a", "b")), "matchFields[0] (metadata.name In a,b): it needs In or NotIn with exactly one valid node name, so it matches no node"},
		{"two fields that exclude each other", fields(is("metadata.name", "In", "a"), is("metadata.name", "In", "b")), "its requirements on metadata.name contradict each other"},
		{"Lt with a word", expressions(is("ver", "Lt", "x")), "matchExpressions[0] (ver Lt x): the value is not a non-negative integer, so it matches no node"},
		{"a comparison without a value", expressions(is("ver", "Gt")), "matchExpressions[0] (ver Gt): the operator or the number of values is invalid, so it matches no node"},
		{"an invalid key", expressions(is("a/b/c", "Exists")), "matchExpressions[0] (a/b/c Exists): the label key or value is invalid, so it matches no node"},
		{"a conflict beside a requirement that agrees with the nodeSelector", expressions(is("zone", "In", "dc1"), is("ver", "In", "1"), is("ver", "In", "2")),
			"its requirements on ver contradict each other"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			selector := &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{expressions(is("zone", "Exists")), tt.term}}
			labels := map[string]string{"zone": "dc1"}
			var want, got []string
			if tt.want != "" {
				want = []string{"1: " + tt.want}
			}
			for _, never := range nodeset.UnsatisfiableTerms(labels, selector) {
				got = append(got, fmt.Sprintf("%d: %s", never.Term, never))
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			only := &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{tt.term}}
			empty := nodeset.Subset(nodeset.Of(labels, only), nodeset.Union()) == nodeset.Answer(nodeset.Inside{})
			if empty != (tt.want != "") {
				t.Errorf("the set itself is empty: %t", empty)
			}
		})
	}
}
