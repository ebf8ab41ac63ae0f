package envtest

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// classWithTerms returns a class with the terms and no nodeSelector.
func classWithTerms(terms ...v1alpha1.NodeSelectorTerm) *v1alpha1.AffinityClass {
	c := objects.Class("dc12", nil)
	c.Spec.NodeSelectorTerms = terms
	return c
}

func term(requirements ...v1alpha1.NodeSelectorRequirement) v1alpha1.NodeSelectorTerm {
	return v1alpha1.NodeSelectorTerm{MatchExpressions: requirements}
}

func newRequirement(key string, operator corev1.NodeSelectorOperator, values ...string) v1alpha1.NodeSelectorRequirement {
	return v1alpha1.NodeSelectorRequirement{Key: key, Operator: operator, Values: values}
}

// classWithNodeField returns a class with one matchFields requirement.
func classWithNodeField(key string, operator corev1.NodeSelectorOperator, names ...string) *v1alpha1.AffinityClass {
	one := v1alpha1.NodeFieldRequirement{Key: key, Operator: operator, Values: names}
	return classWithTerms(v1alpha1.NodeSelectorTerm{MatchFields: []v1alpha1.NodeFieldRequirement{one}})
}

func TestValidationParity_Terms(t *testing.T) {
	t.Parallel()
	one := func(operator corev1.NodeSelectorOperator, values ...string) *v1alpha1.AffinityClass {
		return classWithTerms(term(newRequirement("k", operator, values...)))
	}
	const (
		integer  = "Gt and Lt need exactly one value: a 64-bit decimal integer"
		noLabel  = "every value must be a label value"
		largest  = "9223372036854775807"
		tooLarge = "9223372036854775808"
	)
	padding := zeros[len(largest):]
	tests := []validationCase{
		{name: "every operator", object: classWithTerms(term(newRequirement("a", "In", "1", ""), newRequirement("b", "NotIn", "2"), newRequirement("c", "Exists"),
			newRequirement("d", "DoesNotExist"), newRequirement("e", "Gt", "3"), newRequirement("f", "Lt", "4")))},
		{name: "an empty term", object: classWithTerms(term()), wantErr: "a term needs a requirement"},
		{name: "an empty term among others", object: classWithTerms(term(newRequirement("k", "Exists")), term()), wantErr: "spec.nodeSelectorTerms[1]"},
		{name: "no operator", object: one(""), wantErr: "matchExpressions[0].operator: Unsupported value"},
		{name: "an unknown operator", object: one("Equals", "v"), wantErr: "matchExpressions[0].operator: Unsupported value"},
		{name: "In of nothing", object: one("In"), wantErr: "In and NotIn need a value"},
		{name: "NotIn of nothing", object: one("NotIn"), wantErr: "In and NotIn need a value"},
		{name: "Exists with a value", object: one("Exists", "v"), wantErr: "Exists and DoesNotExist take no value"},
		{name: "DoesNotExist with an empty value", object: one("DoesNotExist", ""), wantErr: "Exists and DoesNotExist take no value"},
		{name: "Gt of nothing", object: one("Gt"), wantErr: integer},
		{name: "Gt of two", object: one("Gt", "1", "2"), wantErr: integer},
		{name: "Gt of the empty value", object: one("Gt", ""), wantErr: integer},
		{name: "Gt of a word", object: one("Gt", "a1"), wantErr: integer},
		{name: "Lt of a number with an underscore", object: one("Lt", "1_000"), wantErr: integer},
		{name: "Lt of a hexadecimal number", object: one("Lt", "0x1"), wantErr: integer},
		{name: "Lt of a fraction", object: one("Lt", "1.5"), wantErr: integer},
		{name: "Lt of a negative number", object: one("Lt", "-1"), wantErr: noLabel},
		{name: "Gt of zeros", object: one("Gt", "000")},
		{name: "Gt of the largest integer", object: one("Gt", largest)},
		{name: "Gt of the largest integer, padded to 63 digits", object: one("Gt", padding+largest)},
		{name: "Gt of one more", object: one("Gt", tooLarge), wantErr: integer},
		{name: "Gt of one more, padded to 63 digits", object: one("Gt", padding+tooLarge), wantErr: integer},
		{name: "Gt of a number of 20 digits", object: one("Gt", "1"+largest), wantErr: integer},
		{name: "a value with a space", object: one("In", "a b"), wantErr: noLabel},
		{name: "a key with a space", object: classWithTerms(term(newRequirement("a b", "Exists"))), wantErr: "every key must be a label key"},
		{name: "an empty key", object: classWithTerms(term(newRequirement("", "Exists"))), wantErr: "every key must be a label key"},
		{name: "a key of 318 characters", object: classWithTerms(term(newRequirement(subdomain(254)+"/"+strings.Repeat("k", 63), "Exists"))), wantErr: "may not be more than 317"},
		{name: "the name of a node", object: classWithNodeField("metadata.name", "In", "n1.example.org")},
		{name: "all nodes but one", object: classWithNodeField("metadata.name", "NotIn", "n1")},
		{name: "the names of two nodes", object: classWithNodeField("metadata.name", "In", "n1", "n2"), wantErr: "must have at most 1 item"},
		{name: "the name of no node", object: classWithNodeField("metadata.name", "In"), wantErr: "matchFields[0].values"},
		{name: "the empty name", object: classWithNodeField("metadata.name", "NotIn", ""), wantErr: "the name of a node must be a DNS subdomain"},
		{name: "a name that no node can have", object: classWithNodeField("metadata.name", "In", "N_1"), wantErr: "the name of a node must be a DNS subdomain"},
		{name: "a name that exists", object: classWithNodeField("metadata.name", "Exists"), wantErr: "matchFields[0].operator: Unsupported value"},
		{name: "another field", object: classWithNodeField("spec.unschedulable", "In", "n1"), wantErr: "matchFields[0].key: Unsupported value"},
	}
	c := adminClient(t)
	for _, test := range tests {
		test.check(t, c)
	}
}

func TestValidationParity_Tolerations(t *testing.T) {
	t.Parallel()
	second := int64(1)
	tests := []struct {
		name    string
		one     v1alpha1.Toleration
		wantErr string
	}{
		{name: "Equal by omission", one: v1alpha1.Toleration{Key: "gpu", Value: "yes", Effect: "NoSchedule"}},
		{name: "everything", one: v1alpha1.Toleration{Operator: "Exists"}},
		{name: "nothing at all", wantErr: "its operator must be Exists"},
		{name: "Equal without a key", one: v1alpha1.Toleration{Operator: "Equal", Value: "v"}, wantErr: "its operator must be Exists"},
		{name: "Exists with a value", one: v1alpha1.Toleration{Key: "k", Operator: "Exists", Value: "v"}, wantErr: "Exists takes no value"},
		{name: "a comparison", one: v1alpha1.Toleration{Key: "k", Operator: "Lt", Value: "1"}, wantErr: "operator: Unsupported value"},
		{name: "an unknown effect", one: v1alpha1.Toleration{Key: "k", Effect: "Evict"}, wantErr: "effect: Unsupported value"},
		{name: "a key with a space", one: v1alpha1.Toleration{Key: "a b"}, wantErr: "every key must be a label key"},
		{name: "a value with a space", one: v1alpha1.Toleration{Key: "k", Value: "a b"}, wantErr: "every value must be a label value"},
		{name: "seconds with NoExecute", one: v1alpha1.Toleration{Key: "k", Effect: "NoExecute", TolerationSeconds: &second}},
		{name: "seconds with every effect", one: v1alpha1.Toleration{Key: "k", TolerationSeconds: &second}, wantErr: "tolerationSeconds needs the effect NoExecute"},
		{name: "seconds with NoSchedule", one: v1alpha1.Toleration{Key: "k", Effect: "NoSchedule", TolerationSeconds: &second}, wantErr: "tolerationSeconds needs the effect NoExecute"},
	}
	c := adminClient(t)
	for _, test := range tests {
		tolerant := objects.Class("gpu", labelPairs(1))
		tolerant.Spec.Tolerations = slices.Repeat([]v1alpha1.Toleration{test.one}, 2)
		validationCase{test.name, tolerant, test.wantErr}.check(t, c)
	}
}
