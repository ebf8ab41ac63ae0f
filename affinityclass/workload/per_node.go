package workload

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// kruiseGroup is the API group of OpenKruise's workloads.
const kruiseGroup = "apps.kruise.io"

// perNodeKinds are the kinds of that group that create one Pod for each node.
var perNodeKinds = []string{"DaemonSet", "BroadcastJob"}

// IsPerNodeKind reports whether a custom resource is known to create one Pod for each node that its Pod
// template, at spec.template, selects and tolerates. Injecting a class into those Pods comes too late, so the
// template must have the class's constraints itself.
func IsPerNodeKind(kind schema.GroupKind) bool {
	return kind.Group == kruiseGroup && slices.Contains(perNodeKinds, kind.Kind)
}
