package advice_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// readPools returns the specs of the classes, and the labels, cordons and taints of the nodes. These affect the advice
// in every namespace.
func readPools(t *testing.T) map[string]any {
	t.Helper()
	pools := map[string]any{}

	var classList v1alpha1.AffinityClassList
	objects.Must(t, installed.Client.List(t.Context(), &classList))
	for _, class := range classList.Items {
		if class.Spec.Exclusive != nil {
			class.Spec.Exclusive.Namespaces = nil // a grant affects only the namespace that it names
		}
		pools["class "+class.Name] = class.Spec
	}

	// Ignore the node controller's taints, because it adds and removes them some time after a cordon changes.
	isAutomatic := func(taint corev1.Taint) bool { return strings.HasPrefix(taint.Key, "node.kubernetes.io/") }

	var nodeList corev1.NodeList
	objects.Must(t, installed.Client.List(t.Context(), &nodeList))
	for _, node := range nodeList.Items {
		pools["labels of node "+node.Name] = node.Labels
		pools["cordon of node "+node.Name] = node.Spec.Unschedulable
		for _, taint := range slices.DeleteFunc(node.Spec.Taints, isAutomatic) {
			pools["taint "+taint.Key+" of node "+node.Name] = taint.ToString()
		}
	}
	return pools
}
