package decoded

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

// Placement holds every PodSpec field that a class injects, together with the node name and the scheduling gates,
// which decide whether those fields reach the scheduler. A field that is added here, to PlacementOf and to CopyTo
// reaches every review and prediction.
type Placement struct {
	affinityclass.Constraints
	NodeName                  string                            `json:"nodeName"`
	Tolerations               []corev1.Toleration               `json:"tolerations"`
	SchedulingGates           []corev1.PodSchedulingGate        `json:"schedulingGates"`
	TopologySpreadConstraints []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`
}

// PlacementOf returns the Placement of a core PodSpec. The two share memory.
func PlacementOf(spec *corev1.PodSpec) Placement {
	return Placement{
		Constraints:               affinityclass.ConstraintsOf(spec),
		NodeName:                  spec.NodeName,
		Tolerations:               spec.Tolerations,
		SchedulingGates:           spec.SchedulingGates,
		TopologySpreadConstraints: spec.TopologySpreadConstraints,
	}
}

// CopyTo replaces the same fields of a core PodSpec, and keeps its other fields. The two then share memory.
func (p *Placement) CopyTo(spec *corev1.PodSpec) {
	constraints := p.PodSpec()
	spec.NodeSelector = constraints.NodeSelector
	spec.Affinity = constraints.Affinity
	spec.NodeName = p.NodeName
	spec.Tolerations = p.Tolerations
	spec.SchedulingGates = p.SchedulingGates
	spec.TopologySpreadConstraints = p.TopologySpreadConstraints
}
