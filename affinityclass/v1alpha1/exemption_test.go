package v1alpha1_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

func newExemption(usernames ...string) *v1alpha1.AffinityExemption {
	return &v1alpha1.AffinityExemption{
		ObjectMeta: metav1.ObjectMeta{Name: "importers"},
		Spec:       v1alpha1.AffinityExemptionSpec{Usernames: usernames, Reason: "imports disks"},
	}
}

func newPodSelector(pairs map[string]string, requirements ...v1alpha1.PodSelectorRequirement) *v1alpha1.PodSelector {
	return &v1alpha1.PodSelector{MatchLabels: pairs, MatchExpressions: requirements}
}

func podRequirement(key string, operator metav1.LabelSelectorOperator, values ...string) v1alpha1.PodSelectorRequirement {
	return v1alpha1.PodSelectorRequirement{Key: key, Operator: operator, Values: values}
}

func TestPodSelector_LabelSelector(t *testing.T) {
	selector, err := metav1.LabelSelectorAsSelector(newPodSelector(map[string]string{"app": "importer"}, podRequirement("tier", "NotIn", "a", "b")).LabelSelector())
	if err != nil {
		t.Fatal(err)
	}
	if !selector.Matches(labels.Set{"app": "importer"}) || selector.Matches(labels.Set{"app": "importer", "tier": "a"}) {
		t.Errorf("unexpected selector %s", selector)
	}
	if (*v1alpha1.PodSelector)(nil).LabelSelector() != nil {
		t.Error("LabelSelector() of a nil selector is not nil")
	}
}
