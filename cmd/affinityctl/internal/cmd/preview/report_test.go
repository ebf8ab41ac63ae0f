package preview

import (
	"fmt"
	"reflect"
	"testing"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func TestNewReport_SharesEqualMaps(t *testing.T) {
	cpu := func(cores int) v1.ResourceList {
		return v1.ResourceList{v1.ResourceCPU: *resource.NewQuantity(int64(cores), resource.DecimalSI), v1.ResourcePods: resource.MustParse("10")}
	}
	s := placement.NewSnapshot()
	for n := range 40 { // of 1, 3, 5 and 7 cores
		s.SetNode(&v1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("n%02d", n)}, Status: v1.NodeStatus{Allocatable: cpu(1 + 2*(n%4))}})
	}
	request, err := placement.FromPod(&v1.Pod{Spec: v1.PodSpec{Containers: []v1.Container{{Resources: v1.ResourceRequirements{Requests: cpu(4)}}}}})
	if err != nil {
		t.Fatal(err)
	}
	item := newReport([]*placement.Preview{s.Preview(request, placement.Options{Explain: true})}, 0).Items[0]
	reasons, terms := map[uintptr]bool{}, map[uintptr]bool{}
	for n, row := range item.Matrix {
		reasons[reflect.ValueOf(row.Reasons).Pointer()] = true
		want := []string{"map[resources:cpu requests 4, only 1 free]", "map[resources:cpu requests 4, only 3 free]", "map[]", "map[]"}[n%4]
		if got := fmt.Sprint(row.Reasons); got != want {
			t.Errorf("%s: %s, want %s", row.Node, got, want)
		}
	}
	for _, c := range item.Candidates {
		terms[reflect.ValueOf(c.Terms).Pointer()] = true
	}
	if len(reasons) != 3 || len(terms) != 2 {
		t.Errorf("%d maps of reasons and %d of terms, want 3 and 2", len(reasons), len(terms))
	}
}
