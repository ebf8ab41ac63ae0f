package disruption

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// PlaceholderOptions describe the placeholder Pod that reserves capacity for a drain.
type PlaceholderOptions struct {
	RequireSame       []string // labels whose value the placeholder's node must share with the drained node
	NoRequireSame     bool     // ignore the node labels that the evicted Pods require, such as their zone; RequireSame still applies
	MaintenanceTaints []string // keys of taints that the placeholder must not tolerate
	WholeNode         *bool    // reserve a whole node's capacity; nil leaves this to the node's classes
	Image             string
	PriorityClass     string
}

// NewPlaceholder validates the options and returns the placeholder that they describe.
func (r *PlaceholderOptions) NewPlaceholder(src *source.Source) (surge.Placeholder, error) {
	p := surge.Placeholder{
		// Use -n, but not the kubeconfig context's namespace, so that the placeholder is the same for all users.
		Namespace:     cmp.Or(*src.Namespace, metav1.NamespaceDefault),
		Image:         r.Image,
		PriorityClass: r.PriorityClass,
		Same:          r.RequireSame,
		Free:          r.NoRequireSame,
		Maintenance:   r.MaintenanceTaints,
	}

	if problems := validation.IsDNS1123Label(p.Namespace); len(problems) > 0 {
		return p, fmt.Errorf("-n %q is not a valid namespace name: %s", p.Namespace, strings.Join(problems, "; "))
	}
	if slices.Contains(r.RequireSame, corev1.LabelHostname) {
		return p, errors.New("--require-same " + corev1.LabelHostname + ": no other node has the same hostname, so the placeholder would fit nowhere")
	}
	for _, key := range r.MaintenanceTaints {
		if len(validation.IsQualifiedName(key)) > 0 {
			return p, fmt.Errorf("--maintenance-taint %q is not the key of a taint: give only the key, without a value or an effect", key)
		}
	}
	return p, nil
}

// CheckCluster returns an error if an option names something that the cluster does not have.
func (r *PlaceholderOptions) CheckCluster(read *state.State) error {
	nodes := state.Objects[*corev1.Node](read, state.Node)
	for _, key := range r.MaintenanceTaints {
		hasTaint := func(node *corev1.Node) bool {
			return slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool { return taint.Key == key })
		}
		if !slices.ContainsFunc(nodes, hasTaint) {
			return fmt.Errorf("--maintenance-taint %q: no node has a taint with this key; correct the key, or leave it out", key)
		}
	}
	return r.checkPriorityClass(read)
}

// ChooseMode returns the placeholder size for a node: the sum of the evicted Pods' requests (DrainSized), or
// the node's whole capacity (WholeNode). --whole-node takes precedence over the node's AffinityClasses.
// ChooseMode also returns the classes that selected whole-node mode, or a note if the classes disagree.
func (r *PlaceholderOptions) ChooseMode(read *state.State, node *corev1.Node) (mode surge.Mode, classes []string, notes []output.Note) {
	var whole bool
	if r.WholeNode != nil {
		whole = *r.WholeNode
	} else {
		whole, classes, notes = classesRequireWholeNode(read, node)
	}
	if whole {
		return surge.WholeNode, classes, nil
	}
	return surge.DrainSized, nil, notes
}

// checkPriorityClass returns an error if --priority-class names a class that does not exist, because
// the API server would reject the placeholder.
func (r *PlaceholderOptions) checkPriorityClass(read *state.State) error {
	isBuiltIn := strings.HasPrefix(r.PriorityClass, "system-")
	if r.PriorityClass == "" || isBuiltIn {
		return nil
	}
	if source.UnreadError(read, state.PriorityClass) != nil {
		return nil // the class may exist
	}

	classes := state.Objects[*schedulingv1.PriorityClass](read, state.PriorityClass)
	if slices.ContainsFunc(classes, func(c *schedulingv1.PriorityClass) bool { return c.Name == r.PriorityClass }) {
		return nil
	}
	return fmt.Errorf("--priority-class: PriorityClass %q not found", r.PriorityClass)
}

// classesRequireWholeNode reports whether the node is in a class, and every class that contains it sets
// wholeNodeReservation. It also returns the sorted classes that set it, and a note if others do not.
func classesRequireWholeNode(read *state.State, node *corev1.Node) (whole bool, wholeNodeClasses []string, notes []output.Note) {
	var others []string
	for _, class := range state.Objects[*v1alpha1.AffinityClass](read, state.AffinityClass) {
		if compiled, err := read.Policy().Class(class.Name); err != nil || !compiled.Has(node) {
			continue
		}
		if class.Spec.Surge.WholeNodeReservation {
			wholeNodeClasses = append(wholeNodeClasses, class.Name)
		} else {
			others = append(others, class.Name)
		}
	}

	if len(wholeNodeClasses) > 0 && len(others) > 0 {
		text := fmt.Sprintf("AffinityClass %s sets wholeNodeReservation but %s does not; reserve a whole node", strings.Join(wholeNodeClasses, ", "), strings.Join(others, ", "))
		notes = []output.Note{{Text: text, Flag: "--whole-node"}}
	}
	return len(wholeNodeClasses) > 0 && len(others) == 0, wholeNodeClasses, notes
}

// ClassSelectors returns a function that maps a Pod to the node selector of the class in its label.
func ClassSelectors(read *state.State) func(*corev1.Pod) *corev1.NodeSelector {
	selectors := map[string]*corev1.NodeSelector{}
	for _, class := range validClasses(read) {
		selectors[class.Name()] = class.Scheduling().NodeAffinity.Required
	}
	return func(pod *corev1.Pod) *corev1.NodeSelector { return selectors[pod.Labels[policy.ClassLabel]] }
}
