package source

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// ReservedForOthers returns the names of the nodes that an exclusive class closes to a namespace.
func ReservedForOthers(policies *policy.Snapshot, namespace string, nodes []*corev1.Node) map[string]bool {
	if settings, _ := policies.Namespace(namespace); settings.Mode == "" {
		return nil
	}
	reserved, tenancy := map[string]bool{}, policies.Tenancy(namespace)
	for _, class := range policies.Exclusive() {
		if tenancy.Entitles(class.Name()) {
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
