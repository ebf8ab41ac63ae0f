package inventory

import corev1 "k8s.io/api/core/v1"

// The reasons of the Events in which cluster-autoscaler reports its decision about a Pending Pod.
const (
	ScaleUpTriggered = "TriggeredScaleUp"
	ScaleUpRefused   = "NotTriggerScaleUp"
)

// ScaleUpOf returns cluster-autoscaler's latest decision about a Pod that is Pending now, or nil.
func (in *Inventory) ScaleUpOf(s *Subject) *corev1.Event {
	event := in.scaleUps.Of(s.Object)
	// A StatefulSet reuses the names of its Pods.
	if event == nil || !s.IsUnschedulable() || event.InvolvedObject.UID != s.UID {
		return nil
	}
	return event
}
