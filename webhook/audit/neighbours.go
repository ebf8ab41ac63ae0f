package audit

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// recordTaggedPod adds a Pod to the State if it has binary affinity tags, because other Pods may
// require or forbid it as a neighbour.
func recordTaggedPod(s *state.State, pod *Pod) error {
	var tags map[string]string
	for key, value := range pod.Metadata.Labels {
		if !strings.HasPrefix(key, binaryaffinity.TagPrefix) {
			continue
		}
		if tags == nil {
			tags = map[string]string{}
		}
		tags[key] = value
	}
	if tags == nil {
		return nil
	}
	placed := &corev1.Pod{}
	placed.Labels = tags
	placed.Namespace, placed.Name, placed.UID, placed.Spec.NodeName = pod.Namespace, pod.Metadata.Name, pod.Metadata.UID, pod.Node
	return s.Set(state.Pod, placed)
}

// requiresNeighbours reports whether the Pod has a required binary affinity. It returns false for an
// invalid value, which can be reported without knowing any other Pod.
func (p *Pod) requiresNeighbours() bool {
	parsed, errs := binaryaffinity.Of(p.Metadata.Annotations, nil)
	return len(errs) == 0 && parsed.Value.Requires()
}

// creator returns what the Pod itself reveals about its creator. A mirror Pod is owned by its Node
// and was created by a kubelet.
func (p *Pod) creator() review.Creator {
	_, mirror := p.Metadata.Annotations[lineage.AnnotationMirrorPod]
	for _, owner := range p.Metadata.OwnerReferences {
		if mirror && schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind) == corev1.SchemeGroupVersion.WithKind("Node") {
			return review.Creator{Groups: []string{"system:nodes"}}
		}
	}
	return review.Creator{}
}
