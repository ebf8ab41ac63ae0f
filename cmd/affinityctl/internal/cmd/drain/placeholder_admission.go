package drain

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// AdmitPlaceholder returns a placeholder as admission will store it.
//
// In a governed namespace, the default class could send the placeholder to nodes that are useless to
// the evicted Pods, and the fence could deny it. AdmitPlaceholder then modifies it to name and
// satisfy the admitted class that leaves it the most of its nodes.
func (p *Predictor) AdmitPlaceholder(placeholder *corev1.Pod) (*placement.Request, error) {
	best, err := p.model.Request(placeholder.DeepCopy())
	if _, governed := p.state.Policy().Namespace(placeholder.Namespace); err != nil || !governed {
		return best, err
	}
	wanted := matchingNodes(placeholder, state.Objects[*corev1.Node](p.state, state.Node))
	kept := func(request *placement.Request) int {
		if request.Admission.Rejected != "" {
			return 0
		}
		return len(matchingNodes(request.Pod, wanted))
	}
	chosen, most := placeholder, kept(best)
	for _, class := range state.Objects[*v1alpha1.AffinityClass](p.state, state.AffinityClass) {
		if most == len(wanted) {
			break
		}
		variant := inClass(placeholder, class)
		if variant == nil {
			continue
		}
		request, err := p.model.Request(variant.DeepCopy())
		if err != nil {
			return nil, err
		}
		if nodes := kept(request); nodes > most {
			chosen, best, most = variant, request, nodes
		}
	}
	*placeholder = *chosen
	return best, nil
}

// inClass returns a copy of the Pod that names the class and satisfies it without injection, or nil
// if that is impossible.
func inClass(pod *corev1.Pod, class *v1alpha1.AffinityClass) *corev1.Pod {
	compiled, err := affinityclass.Compile(class)
	if err != nil {
		return nil
	}
	injection, err := affinityclass.Inject(pod, compiled)
	if err != nil {
		return nil
	}
	pod = pod.DeepCopy()
	injection.Apply(pod)
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, policy.ClassAnnotation, class.Name)
	return pod
}

// matchingNodes returns the nodes that satisfy the Pod's node selector and required node affinity.
func matchingNodes(pod *corev1.Pod, nodes []*corev1.Node) []*corev1.Node {
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	return slices.DeleteFunc(slices.Clone(nodes), func(node *corev1.Node) bool {
		matches, err := required.Match(node)
		return err != nil || !matches
	})
}
