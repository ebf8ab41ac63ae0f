package disruption

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// notePlatforms states the assumption that an image runs on every platform, where the result rests on it: outside the
// drained nodes, a replacement can get only nodes of another operating system or architecture.
func (p *Predictor) notePlatforms(drained []*surge.Candidate) {
	isDrained := sets.New(output.MapSlice(drained, func(c *surge.Candidate) string { return c.Node.Name })...)
	others := slices.DeleteFunc(slices.Clone(state.Objects[*corev1.Node](p.state, state.Node)), func(n *corev1.Node) bool { return isDrained.Has(n.Name) })

	pods := map[string][]string{} // by the platform that they would get
	for _, candidate := range drained {
		platformOf := func(n *corev1.Node) string {
			return taints.GainedPlatform(nil, []*corev1.Node{candidate.Node}, []*corev1.Node{n})
		}
		if !slices.ContainsFunc(others, func(n *corev1.Node) bool { return platformOf(n) != "" }) {
			continue
		}

		for _, pod := range candidate.Reschedulable() {
			key := client.ObjectKeyFromObject(pod)
			replacement := p.Replacements[key]
			if replacement == nil {
				continue
			}

			usable := slices.DeleteFunc(matchingNodes(replacement.Pod, others), func(n *corev1.Node) bool { return !replacement.Admits(n.Spec.Taints) })
			keepsPlatform := slices.ContainsFunc(usable, func(n *corev1.Node) bool { return platformOf(n) == "" })
			if len(usable) > 0 && !keepsPlatform {
				platform := platformOf(usable[0])
				pods[platform] = append(pods[platform], key.String())
			}
		}
	}

	for platform, names := range pods {
		const maxNames = 3
		note := "these Pods can move only to nodes with " + platform + ", so check that their images run there: " + output.Some(names, maxNames)
		p.remarks, p.certainNotes = append(p.remarks, note), append(p.certainNotes, note)
	}
}
