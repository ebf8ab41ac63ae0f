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

// meet notes a Pod that bears tags: others may require to be with it, or without.
func meet(s *state.State, pod *Pod) error {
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

// requires says whether the Pod could come back only beside, or away from, others. A value
// that cannot be read is told of at once.
func (p *Pod) requires() bool {
	parsed, errs := binaryaffinity.Of(p.Metadata.Annotations, nil)
	return len(errs) == 0 && parsed.Value.Requires()
}

// creator is who made the Pod, as far as it shows. The mirror of a static Pod is owned by its
// node.
func (p *Pod) creator() review.Creator {
	_, mirror := p.Metadata.Annotations[lineage.AnnotationMirrorPod]
	for _, owner := range p.Metadata.OwnerReferences {
		if mirror && schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind) == corev1.SchemeGroupVersion.WithKind("Node") {
			return review.Creator{Groups: []string{"system:nodes"}}
		}
	}
	return review.Creator{}
}
