package v1alpha1_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

func newClass(name string, selector map[string]string) *v1alpha1.AffinityClass {
	return &v1alpha1.AffinityClass{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       v1alpha1.AffinityClassSpec{NodeSelector: selector},
	}
}

func newClassWithTerm(selector map[string]string, requirements ...v1alpha1.NodeSelectorRequirement) *v1alpha1.AffinityClass {
	c := newClass("dc12", selector)
	c.Spec.NodeSelectorTerms = []v1alpha1.NodeSelectorTerm{{MatchExpressions: requirements}}
	return c
}

func exists(key string) v1alpha1.NodeSelectorRequirement {
	return nodeRequirement(key, corev1.NodeSelectorOpExists)
}

func nodeRequirement(key string, operator corev1.NodeSelectorOperator, values ...string) v1alpha1.NodeSelectorRequirement {
	return v1alpha1.NodeSelectorRequirement{Key: key, Operator: operator, Values: values}
}

func TestAffinityClassSpec_JSONMatchesCoreTypes(t *testing.T) {
	class := newClassWithTerm(nil, nodeRequirement("zone", "In", "dc1"), exists("gpu"))
	class.Spec.NodeSelectorTerms[0].MatchFields = []v1alpha1.NodeFieldRequirement{{Key: "metadata.name", Operator: "NotIn", Values: []string{"n1"}}}
	second := int64(1)
	class.Spec.Tolerations = []v1alpha1.Toleration{{Key: "gpu", Operator: "Equal", Value: "yes", Effect: "NoExecute", TolerationSeconds: &second}}
	written, err := json.Marshal(class.Spec)
	if err != nil {
		t.Fatal(err)
	}
	var want struct {
		NodeSelectorTerms []corev1.NodeSelectorTerm
		Tolerations       []corev1.Toleration
	}
	decoder := json.NewDecoder(strings.NewReader(string(written)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&want); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(&corev1.NodeSelector{NodeSelectorTerms: want.NodeSelectorTerms}, class.Spec.NodeSelectorCore()); diff != "" {
		t.Errorf("terms (-read +converted):\n%s", diff)
	}
	if diff := cmp.Diff(want.Tolerations, []corev1.Toleration{corev1.Toleration(class.Spec.Tolerations[0])}); diff != "" {
		t.Errorf("tolerations (-read +written):\n%s", diff)
	}
}

func TestNodeSelectorCore_NilWithoutTerms(t *testing.T) {
	if got := newClass("dc1", map[string]string{"zone": "dc1"}).Spec.NodeSelectorCore(); got != nil {
		t.Errorf("got %v: a NodeSelector without terms matches nothing", got)
	}
}
