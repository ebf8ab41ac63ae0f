package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/preview"
)

// manifestFormat is the placeholder alone, to be applied.
const manifestFormat output.Format = "manifest"

// reserving describe the placeholder Pod that reserves capacity for a drain.
type reserving struct {
	same          []string // labels whose value the placeholder's node must share with the drained node
	free          bool     // do not require the labels that bind the evicted Pods, such as their zone
	maintenance   []string // keys of taints that the placeholder must not tolerate
	wholeNode     *bool    // reserve a whole node's capacity; nil leaves this to the node's classes
	image         string
	priorityClass string
}

// complete applies the flags whose presence matters, and validates --image. needsImage is set if the
// output will be applied. The image is never taken from node status, because anyone who can run a
// Pod on a node can add images to it.
func (r *reserving) complete(f *pflag.FlagSet, needsImage bool) error {
	if needsImage && !f.Changed("image") {
		return errors.New("--image: name an image that only waits, such as the pause image of your nodes")
	}
	if r.image != strings.TrimSpace(r.image) || r.image == "" && f.Changed("image") {
		return fmt.Errorf("--image %q names no image", r.image)
	}
	if !f.Changed("whole-node") {
		return nil
	}
	whole, err := f.GetBool("whole-node")
	r.wholeNode = &whole
	return err
}

// addFlags adds the placeholder flags. Call CompleteFromFlags after parsing.
func (r *reserving) addFlags(f *pflag.FlagSet) {
	f.Bool("whole-node", false, "ask for all that a node has beside its DaemonSets; wins over the classes of the node")
	f.StringArrayVar(&r.same, "require-same", nil, "label whose value a host must share with the node; may be repeated")
	f.BoolVar(&r.free, "no-require-same", false, "let the placeholder go where the Pods may not: do not require the labels, such as the zone, by which they or their volumes are bound")
	f.StringArrayVar(&r.maintenance, "maintenance-taint", nil, "key of a taint by which you mark nodes under maintenance, which the placeholder is not to tolerate; may be repeated")
	f.StringVar(&r.image, "image", "", "image of the placeholder, one that only waits, such as the pause image of your nodes; -o manifest and -o script need it")
	f.StringVar(&r.priorityClass, "priority-class", "", "PriorityClass of the placeholder; one of low value lets the Pods that leave preempt it")
}

// placeholder validates the options and returns the placeholder that they describe.
func (r *reserving) placeholder(src *source) (surge.Placeholder, error) {
	// Not the context's namespace: what is reserved must not depend on where somebody last worked.
	p := surge.Placeholder{
		Namespace: cmp.Or(*src.Namespace, metav1.NamespaceDefault), Image: r.image, PriorityClass: r.priorityClass,
		Same: r.same, Free: r.free, Maintenance: r.maintenance,
	}
	if problems := validation.IsDNS1123Label(p.Namespace); len(problems) > 0 {
		return p, fmt.Errorf("-n %q is no namespace: %s", p.Namespace, strings.Join(problems, "; "))
	}
	if slices.Contains(r.same, corev1.LabelHostname) {
		return p, errors.New("--require-same " + corev1.LabelHostname + ": no other node shares a node's hostname, so none could take the placeholder")
	}
	return p, nil
}

// mode is the flag's, else that of the classes of the node, which are given then, with a note
// where they differ.
func (r *reserving) mode(read *state.State, node *corev1.Node) (mode surge.Mode, classes, notes []string) {
	var whole bool
	if r.wholeNode != nil {
		whole = *r.wholeNode
	} else {
		whole, classes, notes = preview.WholeNode(read, node)
	}
	if whole {
		return surge.WholeNode, classes, nil
	}
	return surge.DrainSized, nil, notes
}

// knownPriority refuses a --priority-class that there is not: the API server would refuse
// the placeholder.
func (r *reserving) knownPriority(read *state.State) error {
	classes := state.Objects[*schedulingv1.PriorityClass](read, state.PriorityClass)
	if r.priorityClass == "" || reasonOf(read, state.PriorityClass) != nil || strings.HasPrefix(r.priorityClass, "system-") ||
		slices.ContainsFunc(classes, func(c *schedulingv1.PriorityClass) bool { return c.Name == r.priorityClass }) {
		return nil
	}
	return fmt.Errorf("--priority-class: there is no PriorityClass %q", r.priorityClass)
}

// budget is the limit that the user keeps; nil for none.
func (o *drainOptions) budget() (*surge.Budget, error) {
	if o.limit == "" {
		if o.inUse != "" {
			return nil, errors.New("--in-use says how much of --limit is in use, and there is none")
		}
		return nil, nil
	}
	limit, err := amounts("--limit", o.limit)
	if err != nil {
		return nil, err
	}
	if o.inUse == "" {
		return &surge.Budget{Limit: limit}, nil
	}
	inUse, err := amounts("--in-use", o.inUse)
	if err != nil {
		return nil, err
	}
	return &surge.Budget{Limit: limit, InUse: inUse}, nil
}

// amounts reads RESOURCE=QUANTITY,...
func amounts(flag, text string) (placement.Amounts, error) {
	list := corev1.ResourceList{}
	for part := range strings.SplitSeq(text, ",") {
		name, value, ok := strings.Cut(part, "=")
		quantity, err := resource.ParseQuantity(value)
		if !ok || name == "" || err != nil || quantity.Sign() < 0 {
			return nil, fmt.Errorf("%s %q is not RESOURCE=QUANTITY", flag, part)
		}
		if _, twice := list[corev1.ResourceName(name)]; twice {
			return nil, fmt.Errorf("%s names %s twice", flag, name)
		}
		list[corev1.ResourceName(name)] = quantity
	}
	counted := placement.Counted(list)
	for name := range list {
		if _, ok := counted[name]; !ok {
			return nil, fmt.Errorf("%s: %s is no resource that a placeholder requests", flag, name)
		}
	}
	return counted, nil
}
