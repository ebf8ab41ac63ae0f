package surge

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func TestAccepts_ListsOtherMatchingNodes(t *testing.T) {
	q := &Question{Snapshot: placement.NewSnapshot(), Survey: NewSurvey("a")}
	for name, zone := range map[string]string{"a": "dc1", "b": "dc1", "c": "dc2"} {
		node := &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"zone": zone}}}
		node.Status.Allocatable = v1.ResourceList{v1.ResourcePods: placement.Quantity(v1.ResourcePods, 10)}
		q.Snapshot.SetNode(node)
		q.Survey.AddNode(node)
	}
	pod := &v1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"},
		Spec:       v1.PodSpec{NodeName: "a", NodeSelector: map[string]string{"zone": "dc1"}},
	}
	q.Snapshot.SetPod(pod)
	q.Survey.AddPod(pod)

	got, err := Accepts(q)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[types.NamespacedName][]string{{Namespace: "shop", Name: "web"}: {"b"}}, got); diff != "" {
		t.Errorf("Accepts (-want +got):\n%s", diff)
	}
}

func TestSurvey_Budgets(t *testing.T) {
	survey := NewSurvey("a")
	survey.AddBudget(&policyv1.PodDisruptionBudget{})
	if got := survey.Budgets(); got != 1 {
		t.Errorf("Budgets() = %d, want 1", got)
	}
}
