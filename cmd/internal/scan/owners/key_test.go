package owners

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestController_DoesNotAllocate(t *testing.T) {
	refs := []metav1.OwnerReference{{Name: "unset"}, {Name: "other", Controller: new(false)}, {Name: "web", Controller: new(true)}}

	var got *metav1.OwnerReference
	allocations := testing.AllocsPerRun(10, func() { got = Controller(refs) })
	if got != &refs[2] || allocations > 0 {
		t.Errorf("got %v with %v allocations, want web with none", got, allocations)
	}
}
