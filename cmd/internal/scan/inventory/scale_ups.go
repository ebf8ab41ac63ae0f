package inventory

import corev1 "k8s.io/api/core/v1"

// The reasons of the Events in which an autoscaler reports its decision about a Pending Pod.
const (
	ScaleUpTriggered = "TriggeredScaleUp"
	ScaleUpRefused   = "NotTriggerScaleUp"
	ScaleUpFailed    = "FailedScaleUp" // only on GKE

	KarpenterNominated = "Nominated"
	KarpenterRefused   = "FailedScheduling"
)

// ScaleUps has the latest decision of each autoscaler about a Pod. Either can be nil. They are kept apart, because each
// autoscaler refuses the Pods that the other serves.
type ScaleUps struct{ ClusterAutoscaler, Karpenter *corev1.Event }

// Promise returns a decision to add a node, or nil.
func (s ScaleUps) Promise() *corev1.Event {
	switch {
	case PromisesNode(s.Karpenter):
		return s.Karpenter
	case PromisesNode(s.ClusterAutoscaler):
		return s.ClusterAutoscaler
	}
	return nil
}

// PromisesNode reports whether an autoscaler has decided to add a node. event may be nil.
func PromisesNode(event *corev1.Event) bool {
	return event != nil && (event.Reason == ScaleUpTriggered || event.Reason == KarpenterNominated)
}

// ScaleUpsOf returns the decisions about a Pod that is Pending now.
func (in *Inventory) ScaleUpsOf(s *Subject) ScaleUps {
	if !s.IsUnschedulable() {
		return ScaleUps{}
	}

	latest := func(events Events) *corev1.Event {
		// A StatefulSet reuses the names of its Pods.
		if event := events.Of(s.Object); event != nil && event.InvolvedObject.UID == s.UID {
			return event
		}
		return nil
	}
	return ScaleUps{ClusterAutoscaler: latest(in.clusterAutoscaler), Karpenter: latest(in.karpenter)}
}
