package review

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
)

// MayUseClass reports whether a namespace may name a class and use its nodes. That is not so for a class inside a pool
// that is reserved for other namespaces. Without nodes, it compares only selectors. Fixes apply the same test to the
// classes that they offer.
func MayUseClass(policies *policy.Snapshot, namespace, name string, nodes []*corev1.Node) bool {
	class, err := policies.Class(name)
	return err == nil && classref.Works(class, policies.NamespacePolicy(namespace), policies, nodes, nil)
}
