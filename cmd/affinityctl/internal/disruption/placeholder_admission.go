package disruption

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// reasonPlaceholderDenied marks the denial of a placeholder. It is no Blocker, because a drain needs no placeholder.
const reasonPlaceholderDenied = "PlaceholderDenied"

// trial is a variant of a placeholder, after admission.
type trial struct {
	pod     *corev1.Pod // as it is sent
	request *placement.Request
	problem string // why the variant cannot be used, or ""
}

// AdmitPlaceholder returns a placeholder as admission will store it. A placeholder is an idle Pod that reserves
// capacity for the Pods that a drain evicts. AdmitPlaceholder overwrites *placeholder with its best variant, so that
// the printed manifest names the class.
func (p *Predictor) AdmitPlaceholder(placeholder *corev1.Pod) (*placement.Request, error) {
	choices := p.newVariants(placeholder)
	best, err := p.findBestVariant(placeholder, placeholder.Namespace, choices)
	if err != nil {
		return nil, err
	}

	if best.problem != "" {
		// The webhook's own fixes, such as a grant, would change the policy for good for the sake of a temporary Pod.
		other := p.findUsableNamespace(placeholder, choices)
		fix := "use -n " + other
		if other == "" {
			fix = "choose another namespace with -n"
		}
		denial := fmt.Sprintf("it cannot be created in namespace %s (%s), because %s; to reserve capacity, %s", placeholder.Namespace, reasonPlaceholderDenied, best.problem, fix)
		best.request.Admission.Rejected = denial

		text := "no placeholder for these Pods can be created in namespace " + placeholder.Namespace + "; choose another"
		p.deniedPlaceholders[denial] = output.Note{Text: text, Flag: "-n", Value: other}
	}
	*placeholder = *best.pod
	return best.request, nil
}

// DeniedPlaceholderNote returns the short form of a denial from AdmitPlaceholder.
func (p *Predictor) DeniedPlaceholderNote(denial string) output.Note {
	return p.deniedPlaceholders[denial]
}

// variants holds the ways to make a placeholder name a class. They do not depend on its namespace.
type variants struct {
	usefulNodes []*corev1.Node
	inClass     func() []variant // in the order of the classes; most placeholders need none
}

type variant struct {
	pod   *corev1.Pod
	nodes int // how many of the useful nodes it selects; admission can only lower that
}

func (p *Predictor) newVariants(placeholder *corev1.Pod) *variants {
	usefulNodes := findUsefulNodes(placeholder, p.nodes())
	build := func() (all []variant) {
		for _, class := range validClasses(p.state) {
			if pod := inClass(placeholder, class); pod != nil {
				all = append(all, variant{pod: pod, nodes: len(matchingNodes(pod, usefulNodes))})
			}
		}
		return all
	}
	return &variants{usefulNodes: usefulNodes, inClass: sync.OnceValue(build)}
}

// findBestVariant returns the usable variant of a placeholder that keeps the most of its nodes in a namespace. If there
// is none, it returns the placeholder itself.
//
// In a governed namespace, the default class could send the placeholder to nodes that are useless to the evicted
// Pods, and the namespace's allowed classes could deny it. Each variant therefore names another class.
func (p *Predictor) findBestVariant(placeholder *corev1.Pod, namespace string, choices *variants) (trial, error) {
	best, err := p.tryVariant(placeholder, placeholder, namespace)
	if _, governed := p.state.Policy().Namespace(namespace); err != nil || !governed {
		return best, err
	}

	score := func(t trial) int {
		if t.problem != "" {
			return 0
		}
		return len(matchingNodes(t.request.Pod, choices.usefulNodes))
	}
	bestScore := score(best)
	if bestScore == len(choices.usefulNodes) {
		return best, nil
	}

	for _, variant := range choices.inClass() {
		if variant.nodes <= bestScore {
			continue
		}
		tried, err := p.tryVariant(placeholder, variant.pod, namespace)
		if err != nil {
			return trial{}, err
		}
		if triedScore := score(tried); triedScore > bestScore {
			best, bestScore = tried, triedScore
		}
	}
	return best, nil
}

// tryVariant passes a variant of a placeholder through admission in a namespace.
func (p *Predictor) tryVariant(original, variant *corev1.Pod, namespace string) (trial, error) {
	sent := variant.DeepCopy()
	sent.Namespace = namespace
	request, err := p.model.Request(sent)
	if err != nil {
		return trial{}, err
	}

	tried := trial{pod: variant, request: request}
	if request.Admission.Rejected != "" {
		tried.problem = cmp.Or(p.model.Rejection(request).Problem, request.Admission.Rejected)
	} else if taint := p.findExtraTaint(original, request.Pod); taint != nil {
		tried.problem = fmt.Sprintf("it would tolerate the taint %s there, which an evicted Pod does not", taint.ToString())
	}
	return tried, nil
}

// inClass returns a copy of the Pod that names the class and satisfies it without injection, or nil
// if that is impossible.
func inClass(pod *corev1.Pod, class *affinityclass.Class) *corev1.Pod {
	injection, err := affinityclass.Inject(pod, class)
	if err != nil {
		return nil
	}

	pod = pod.DeepCopy()
	injection.Apply(pod)
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, policy.ClassAnnotation, class.Name())
	return pod
}

// validClasses returns the valid classes of a cluster, sorted by name.
func validClasses(read *state.State) (classes []*affinityclass.Class) {
	policies := read.Policy()
	for _, name := range policies.Names() {
		if class, err := policies.Class(name); err == nil {
			classes = append(classes, class)
		}
	}
	return classes
}

// findUsefulNodes returns the nodes that a placeholder selects and tolerates. If a taint closes all that it selects,
// as a maintenance taint on the only node of a pool does, they stand for the nodes that an autoscaler would add.
func findUsefulNodes(placeholder *corev1.Pod, nodes []*corev1.Node) []*corev1.Node {
	selected := matchingNodes(placeholder, nodes)
	open := slices.DeleteFunc(slices.Clone(selected), func(node *corev1.Node) bool {
		return slices.ContainsFunc(lastingTaints(node), func(taint corev1.Taint) bool { return !tolerates(placeholder, taint) })
	})
	if len(open) == 0 {
		return selected
	}
	return open
}

// matchingNodes returns the nodes that satisfy the Pod's node selector and required node affinity.
func matchingNodes(pod *corev1.Pod, nodes []*corev1.Node) []*corev1.Node {
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	return slices.DeleteFunc(slices.Clone(nodes), func(node *corev1.Node) bool {
		matches, err := required.Match(node)
		return err != nil || !matches
	})
}
