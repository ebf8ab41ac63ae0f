package gather

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

// RuntimeClass is the result of merging a RuntimeClass into a Pod that has not reached the API server.
type RuntimeClass struct {
	Name string // empty if none was merged
	// At most one of the following is set.
	Missing  bool  // it does not exist
	Unread   bool  // it could not be read
	Conflict error // its nodeSelector contradicts the Pod's
}

// MergeRuntimeClass returns the request with the node selector and tolerations of the Pod's RuntimeClass,
// which the API server adds before it calls a webhook.
func (g *Gatherer) MergeRuntimeClass(req *Request) *Request {
	merged := *req
	spec := &merged.Pod.Spec
	result := &merged.RuntimeClass

	// Clear the name in the Pod, so that the RuntimeClass is not merged twice.
	result.Name = spec.RuntimeClassName
	spec.RuntimeClassName = ""

	class, err := g.Admission.RuntimeClass(result.Name)
	switch {
	case class != nil:
		spec.NodeSelector, spec.Tolerations, result.Conflict = podmodel.MergeScheduling(spec.NodeSelector, spec.Tolerations, class)
	case err == nil:
		result.Missing = true
	default:
		result.Unread = true
	}
	return &merged
}

// ToleratingAll returns the request for a Pod that also tolerates every taint. That is the most that an
// unread RuntimeClass could add.
func ToleratingAll(req *Request) *Request {
	tolerant := *req
	tolerant.Pod.Spec.Tolerations = append(slices.Clip(req.Pod.Spec.Tolerations), corev1.Toleration{Operator: corev1.TolerationOpExists})
	return &tolerant
}
