package scan

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file predicts the Pod that replaces a deleted or evicted one, before our webhook mutates it. That Pod has what
// other webhooks have added to the running one. It lacks the "injection": the constraints that our webhook has added
// for the Pod's classes, and has recorded in an annotation.

// Replacement returns the Pod that a built-in controller would create in place of a running one, and whether that is
// certain. If controller is nil, the result is a copy of the Pod without its node and its injected classes.
func (k *Kinds) Replacement(running *corev1.Pod, controller *manifest.Document, admission podmodel.Source) (pod *corev1.Pod, certain bool) {
	if controller == nil {
		return inventory.Replace(running, nil, nextpod.Unknown, admission)
	}

	t := inventory.Kinds(*k).Reduce(controller)
	requests, err := k.Requests(controller) // t lacks them if another workload controls it
	if err != nil || t.Err != nil {
		return inventory.AsCreated(running), false
	}
	t.Requests = requests
	return inventory.Replace(running, t, t.OriginOf(running.Labels), admission)
}
