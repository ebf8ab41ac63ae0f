package source

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// ReservedForOthers returns the names of the nodes that exclusive classes reserve, and that the Pods of a
// namespace may not use.
func ReservedForOthers(st *state.State, namespace string, nodes []*corev1.Node) map[string]bool {
	policies := st.Policy()
	settings, _ := policies.Namespace(namespace)
	governed := settings.Mode != ""

	// The server's reservedNodes setting extends the rule to the other namespaces, unless they are excluded.
	scope := st.Options().Scope
	object, known := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: namespace})
	coveredBySetting := scope.ReservedNodes != "" && known && !scope.Excludes(namespace, object.Labels)
	if !governed && !coveredBySetting {
		return nil
	}

	nsPolicy := policies.NamespacePolicy(namespace)
	reserved := map[string]bool{}
	for _, class := range policies.Exclusive() {
		isInAllowList := governed && nsPolicy.Grants(class.Name())
		if class.Grants(namespace) || isInAllowList {
			continue
		}
		for _, node := range nodes {
			if class.Has(node) {
				reserved[node.Name] = true
			}
		}
	}
	return reserved
}
