package placement_test

import (
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func TestOverlay_CloneIsIndependent(t *testing.T) {
	original := cluster(node("a"), node("b"), node("c"), node("d")).Overlay()
	for _, name := range []string{"x", "y", "z"} { // so that the lists of placed Pods have spare capacity
		original.Place(request(t, pod(name, asks(v1.ResourceCPU, "1"))), "a")
	}
	clone := original.Clone()

	clone.Place(request(t, pod("last", asks(v1.ResourceCPU, "1"))), "a")
	original.Place(request(t, pod("db")), "b")
	clone.Place(request(t, pod("db")), "c")
	clone.Drain("d", nil)

	probe := request(t, pod("web", asks(v1.ResourceCPU, "1"), apart("db", host)))
	if got := original.Possible(probe, nil); !slices.Equal(got, []string{"a", "c", "d"}) {
		t.Errorf("the original allows %v, want a, c and d", got)
	}
	if got := clone.Possible(probe, nil); !slices.Equal(got, []string{"b"}) {
		t.Errorf("the clone allows %v, want b", got)
	}
}

func TestOverlay_UndoMovesPodBack(t *testing.T) {
	running := pod("db", on("a"), asks(v1.ResourceCPU, "4"))
	o := cluster(node("a"), node("b"), running).Overlay()
	probe := request(t, pod("web", asks(v1.ResourceCPU, "1")))

	undo := o.Place(request(t, running).Recreated(), "b")
	if got := o.Preview(probe, placement.Options{}); !slices.Equal(names(got), []string{"a"}) {
		t.Errorf("after the move, the candidates are %v, want a", names(got))
	}
	undo()
	if got := o.Preview(probe, placement.Options{}); !slices.Equal(names(got), []string{"b"}) {
		t.Errorf("after the undo, the candidates are %v, want b", names(got))
	}
}
