package regression

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// findOpenedPlatform warns if the change gives the Pods that have no class, or only prefer one, their first node of
// another operating system or architecture. The scheduler does not know what an image needs, so only a taint keeps them
// off that node. reported has the other findings, of which one may say the same about a class.
func (c comparison) findOpenedPlatform(reported []Finding) []Finding {
	if slices.ContainsFunc(reported, func(f Finding) bool { return f.Reason == reasonNewPlatform }) {
		return nil
	}

	openBefore := c.before.openNodes()
	for _, node := range c.after.openNodes() {
		platform := taints.GainedPlatform(nil, openBefore, []*corev1.Node{node})
		if platform == "" {
			continue
		}

		f := newWarning(inventory.Object{APIVersion: "v1", Kind: state.Node.Kind, Name: node.Name}, reasonNewPlatform, "", advise.Advice{
			Problem: "node " + node.Name + " has " + platform + " and no taint, so it can get Pods whose images may not run there",
			Fixes:   []fix.Fix{{Kind: fix.TaintNodes, Actor: fix.Admin, Text: "unless all images run there, keep a taint on those nodes, which the classes that use them must tolerate first"}},
		})
		f.phrase = "would be open to Pods of another platform"
		return []Finding{f}
	}
	return nil
}

// openNodes returns the nodes that have no lasting taint which a Pod has to tolerate, sorted by name.
func (h *health) openNodes() (open []*corev1.Node) {
	withoutTolerations := &affinityclass.Class{}
	isLasting := func(t corev1.Taint) bool { return !taints.IsTransient(t.Key) }
	for _, name := range slices.Sorted(maps.Keys(h.nodes)) {
		if node := h.nodes[name]; !slices.ContainsFunc(taints.Blocking(withoutTolerations, node), isLasting) {
			open = append(open, node)
		}
	}
	return open
}
