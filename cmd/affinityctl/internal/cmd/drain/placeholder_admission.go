package drain

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// reasonPlaceholderDenied marks the denial of a placeholder. It is no Blocker, because a drain needs no placeholder.
const reasonPlaceholderDenied = "PlaceholderDenied"

// AdmitPlaceholder returns a placeholder as admission will store it. A placeholder is an idle Pod that reserves
// capacity for the Pods that a drain evicts.
func (p *Predictor) AdmitPlaceholder(placeholder *corev1.Pod) (*placement.Request, error) {
	request, err := p.admitInBestClass(placeholder)
	if err != nil || request.Admission.Rejected == "" {
		return request, err
	}

	// The webhook's own fixes, such as a grant, would change the policy for good for the sake of a temporary Pod.
	request.Admission.Rejected = fmt.Sprintf("it cannot be created in namespace %s (%s), because %s; to reserve capacity, %s",
		placeholder.Namespace, reasonPlaceholderDenied, p.model.Rejection(request).Problem, p.suggestNamespace(placeholder))
	return request, nil
}

// suggestNamespace returns the fix for a denied placeholder. It tries the namespaces of the evicted Pods.
func (p *Predictor) suggestNamespace(placeholder *corev1.Pod) string {
	namespaces := sets.New(output.MapSlice(p.evicted, (*corev1.Pod).GetNamespace)...)
	for _, namespace := range sets.List(namespaces) {
		moved := placeholder.DeepCopy()
		moved.Namespace = namespace
		if request, err := p.admitInBestClass(moved); err == nil && request.Admission.Rejected == "" {
			return "use -n " + namespace
		}
	}
	return "choose another namespace with -n"
}

// admitInBestClass passes a placeholder through admission.
//
// In a governed namespace, the default class could send the placeholder to nodes that are useless to
// the evicted Pods, and the namespace's allow-list could deny it. admitInBestClass then tries the placeholder
// in each class, and picks the admitted variant that can use the most of the original's nodes. It overwrites
// *placeholder with that variant, so that the printed manifest names the class.
func (p *Predictor) admitInBestClass(placeholder *corev1.Pod) (*placement.Request, error) {
	bestRequest, err := p.model.Request(placeholder.DeepCopy())
	if err != nil {
		return nil, err
	}
	if _, governed := p.state.Policy().Namespace(placeholder.Namespace); !governed {
		return bestRequest, nil
	}

	usefulNodes := matchingNodes(placeholder, state.Objects[*corev1.Node](p.state, state.Node))
	countUsefulNodes := func(admitted *placement.Request) int {
		if admitted.Admission.Rejected != "" {
			return 0
		}
		return len(matchingNodes(admitted.Pod, usefulNodes))
	}

	bestPod := placeholder
	bestCount := countUsefulNodes(bestRequest)
	for _, class := range state.Objects[*v1alpha1.AffinityClass](p.state, state.AffinityClass) {
		if bestCount == len(usefulNodes) {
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

		if count := countUsefulNodes(request); count > bestCount {
			bestPod = variant
			bestRequest = request
			bestCount = count
		}
	}

	*placeholder = *bestPod
	return bestRequest, nil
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
