package source

import (
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file turns a Pod or a Kairon Machine (a virtual machine) into a request for the
// placement library.

// NodeName returns the node of a Pod or Machine, or "" if it has none.
func NodeName(object client.Object) string {
	switch o := object.(type) {
	case *corev1.Pod:
		return o.Spec.NodeName
	case *unstructured.Unstructured:
		node, _, _ := unstructured.NestedString(o.Object, "spec", "nodeName")
		return node
	}
	return ""
}

// PlacementRequest converts an existing Pod or Machine to a placement request.
func PlacementRequest(object client.Object) (*placement.Request, error) {
	if pod, ok := object.(*corev1.Pod); ok {
		return placement.FromPod(pod)
	}

	text, err := json.Marshal(object)
	if err != nil {
		return nil, err
	}
	requests, _, err := placement.FromObject(text, placement.Copies{})
	if err != nil {
		return nil, err
	}
	return requests[0], nil
}
