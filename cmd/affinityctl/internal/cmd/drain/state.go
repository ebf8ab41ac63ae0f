package drain

import (
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// drainState holds the cluster objects that a drain simulation needs.
type drainState struct {
	*state.State
	Survey   *surge.Survey    // collects the nodes, the budgets, and what runs on the node to drain
	coverage *source.Coverage // tracks what a snapshot lacks; nil for a live cluster
	replicas disruption.Replicas

	candidate string // the node to drain
}

// isSnapshot reports whether the objects come from files, and not from a live cluster.
func (s *drainState) isSnapshot() bool { return s.coverage != nil }

// observe records the details of an object that a state.State does not keep.
func (s *drainState) observe(kind schema.GroupKind, object client.Object) {
	s.coverage.Observe(object)
	s.replicas.Observe(object)

	switch o := object.(type) {
	case *corev1.Node:
		s.Survey.AddNode(o)
	case *corev1.Pod:
		s.Survey.AddPod(o)
		if o.Spec.NodeName == s.candidate {
			s.coverage.AddPod(o)
		}
	case *policyv1.PodDisruptionBudget:
		s.Survey.AddBudget(o)
	case *unstructured.Unstructured:
		if kind != state.Machine {
			return
		}
		if machine, err := source.PlacementRequest(o); err == nil { // state.ClampQuantities has removed unreadable quantities
			s.Survey.AddMachine(machine)
		}
	}
}

// coverageNotes returns notes about objects that are missing from a snapshot. It returns nil for a
// live cluster.
func (s *drainState) coverageNotes() ([]string, error) {
	if !s.isSnapshot() {
		return nil, nil
	}
	if s.Count(state.Pod) == 0 {
		return nil, disruption.ErrNoPods
	}
	return append(s.coverage.Notes(s.State), s.missingKindNotes()...), nil
}

// unreadNotes describes the missing input that could block a drain. Only a snapshot can be incomplete
// here. For a cluster, loadState fails instead.
func (s *drainState) unreadNotes() []string {
	if !s.isSnapshot() {
		return nil
	}
	return append(s.missingKindNotes(), s.coverage.NamespaceNotes(s.State)...)
}

func (s *drainState) missingKindNotes() (notes []string) {
	if s.Count(state.DisruptionBudget) == 0 {
		notes = append(notes, "the snapshot has no PodDisruptionBudgets: one could still block the drain")
	}
	return append(notes, disruption.MissingMachinesNotes(s.State, s.Survey)...)
}
