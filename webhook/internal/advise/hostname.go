package advise

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/gather"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// hostnameWarnings warns about an admitted Pod that selects one host outside its class by label. A host that
// does not exist gets the same text, so a tenant learns nothing about the nodes of others.
func hostnameWarnings(d *gather.Description) []string {
	host := selectedHostname(&d.Pod)
	if host == "" || d.Caches.Nodes == nil {
		return nil
	}
	for _, class := range d.Compiled {
		isHost := func(node *corev1.Node) bool {
			return node != nil && node.Labels[corev1.LabelHostname] == host && class.Has(node)
		}
		mayUsePreviousClass := len(d.Classes.Former[class.Name()]) > 0
		if mayUsePreviousClass || isHost(d.Caches.Node(host)) { // most nodes are named after their host
			continue
		}
		if nodes := d.Caches.Nodes(); len(nodes) > 0 && !slices.ContainsFunc(nodes, isHost) {
			return []string{message.Clip(message.Printable(fmt.Sprintf(
				"%s: it cannot be scheduled, because no node of class %q has %s=%s; select a node of that class, or name another class",
				title(d), class.Name(), corev1.LabelHostname, message.Quoted(host))))}
		}
	}
	return nil
}

// selectedHostname returns the one value of the hostname label that a Pod requires, or "".
func selectedHostname(pod *decoded.Pod) string {
	if host := pod.Spec.NodeSelector[corev1.LabelHostname]; host != "" {
		return host
	}
	affinity := pod.Spec.Affinity
	if affinity == nil || affinity.NodeAffinity == nil || affinity.NodeAffinity.Required == nil {
		return ""
	}
	var host string
	for _, term := range affinity.NodeAffinity.Required.NodeSelectorTerms {
		i := slices.IndexFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool {
			return r.Key == corev1.LabelHostname && r.Operator == corev1.NodeSelectorOpIn && len(r.Values) == 1
		})
		if i < 0 || host != "" && host != term.MatchExpressions[i].Values[0] {
			return ""
		}
		host = term.MatchExpressions[i].Values[0]
	}
	return host
}
