package surge

import (
	"fmt"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file builds the placeholder Pod, which reserves capacity for the Pods that a drain will
// evict. "The candidate" is the node to be drained.

// Placeholder holds the user's settings for the placeholder Pod.
type Placeholder struct {
	Namespace     string
	Image         string
	PriorityClass string // empty for the cluster's default
	// Same lists labels for which the placeholder's node must have the candidate's value. They apply
	// in every reservation Mode, in addition to the constraints derived from the evicted Pods.
	Same []string
	// Free omits the constraints derived from the evicted Pods.
	Free bool
	// Maintenance lists the keys of taints that mark a node for maintenance. The placeholder does
	// not tolerate them, so it cannot be scheduled on the next node to drain.
	Maintenance []string
	// Admit, if not nil, returns the placeholder as admission will store it. It may modify the
	// placeholder so that it is admitted, for example by naming an AffinityClass.
	Admit func(placeholder *v1.Pod) (*placement.Request, error)

	derivedTerms  []v1.NodeSelectorTerm // constraints derived from the evicted Pods; nil allows all nodes
	derivedTaints []v1.Taint            // taints of other nodes that the replacements require
	closedTaints  []v1.Taint            // taints of the candidate that no replacement tolerates
}

// NoLabelError is returned if the candidate lacks a label listed in Placeholder.Same.
type NoLabelError struct{ Node, Label string }

func (e *NoLabelError) Error() string {
	return fmt.Sprintf("node %s has no label %s, so no other node can be required to have the same", e.Node, e.Label)
}

// AppName is the value of app.kubernetes.io/name on every placeholder.
const AppName = "surge-placeholder"

// Pod returns the placeholder Pod for a reservation. The Pod does no work, terminates immediately,
// tolerates the candidate's permanent taints and meets the restricted Pod Security Standard.
func (p *Placeholder) Pod(c *Candidate, r *Reservation) (*v1.Pod, error) {
	required, err := p.nodeAffinity(c.Node)
	if err != nil {
		return nil, err
	}

	pod := &v1.Pod{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: p.Namespace, Name: placeholderName(c.Node.Name), Labels: map[string]string{"app.kubernetes.io/name": AppName},
			// Without these, an autoscaler would remove the placeholder's nearly empty node.
			Annotations: map[string]string{"cluster-autoscaler.kubernetes.io/safe-to-evict": "false", "karpenter.sh/do-not-disrupt": "true"},
		},
	}
	permanentTaints := p.Lasting(slices.Concat(c.Node.Spec.Taints, p.derivedTaints))
	permanentTaints = slices.DeleteFunc(permanentTaints, func(taint v1.Taint) bool { return slices.Contains(p.closedTaints, taint) })
	pod.Spec = v1.PodSpec{
		Affinity:                      required,
		Tolerations:                   tolerationsFor(permanentTaints),
		PriorityClassName:             p.PriorityClass,
		AutomountServiceAccountToken:  new(false),
		EnableServiceLinks:            new(false),
		TerminationGracePeriodSeconds: new(int64(0)),
		SecurityContext: &v1.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: new(int64(65535)), SeccompProfile: &v1.SeccompProfile{Type: v1.SeccompProfileTypeRuntimeDefault},
		},
		Containers: []v1.Container{{
			Name: "pause", Image: p.Image, Resources: resourceRequirements(r.Requests),
			SecurityContext: &v1.SecurityContext{AllowPrivilegeEscalation: new(false), Capabilities: &v1.Capabilities{Drop: []v1.Capability{"ALL"}}},
		}},
	}
	return pod, nil
}

// Request returns the placement request for a placeholder that was built by Placeholder.Pod. Call it before the
// placeholder is printed, because Admit may modify it.
func (p *Placeholder) Request(pod *v1.Pod) (*placement.Request, error) {
	if p.Admit == nil {
		return placement.FromPod(pod)
	}
	return p.Admit(pod)
}

// placeholderName returns the placeholder's name for a node, truncated to the maximum name length.
func placeholderName(node string) string {
	const maxNameLength = 253
	name := "surge-" + node
	// A name must not end with "-" or ".", which the truncation may leave.
	return strings.TrimRight(name[:min(len(name), maxNameLength)], "-.")
}

// nodeAffinity returns the placeholder's required node affinity, or nil if it has no constraints.
func (p *Placeholder) nodeAffinity(node *v1.Node) (*v1.Affinity, error) {
	labels := slices.Sorted(slices.Values(p.Same))
	for _, label := range labels {
		if _, ok := node.Labels[label]; !ok {
			return nil, &NoLabelError{node.Name, label}
		}
	}

	terms := p.derivedTerms
	if len(labels) > 0 {
		sameLabels := termForLabels(node.Labels, slices.Compact(labels)...)
		terms = intersectTerms([]v1.NodeSelectorTerm{sameLabels}, terms)
	}
	if len(terms) == 0 {
		return nil, nil
	}
	return &v1.Affinity{NodeAffinity: &v1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &v1.NodeSelector{NodeSelectorTerms: terms}}}, nil
}

// resourceRequirements converts amounts to requests, and adds limits for resources that cannot be
// overcommitted.
func resourceRequirements(requests placement.Amounts) v1.ResourceRequirements {
	all := v1.ResourceRequirements{Requests: requests.List()}
	if hasOnlyHugePages(requests) {
		all.Requests[v1.ResourceCPU] = resource.MustParse("0")
	}

	for name := range requests {
		isExtended := strings.Contains(string(name), "/") // such as nvidia.com/gpu
		isHugePages := strings.HasPrefix(string(name), v1.ResourceHugePagesPrefix)
		if isExtended || isHugePages {
			if all.Limits == nil {
				all.Limits = v1.ResourceList{}
			}
			all.Limits[name] = all.Requests[name]
		}
	}
	return all
}

// hasOnlyHugePages reports whether huge pages are requested without cpu or memory. The API server
// rejects that unless there is an explicit cpu request, which may be zero.
// Source: validateResourceRequirements of k8s.io/kubernetes/pkg/apis/core/validation, v1.37.2.
func hasOnlyHugePages(requests placement.Amounts) bool {
	huge := false
	for name := range requests {
		if name == v1.ResourceCPU || name == v1.ResourceMemory {
			return false
		}
		huge = huge || strings.HasPrefix(string(name), v1.ResourceHugePagesPrefix)
	}
	return huge
}

// Reserving returns the placeholder for a drain without auditing it. It returns nil if there is
// nothing to reserve or a resource cannot be reserved.
func Reserving(q *Question) (*v1.Pod, error) {
	a, err := newAuditor(q)
	if err != nil {
		return nil, err
	}
	a.constrainPlaceholder()

	reservation := Reserve(a.candidate, q.Mode)
	if !reservation.Reserves() {
		return nil, nil
	}
	return a.placeholder.Pod(a.candidate, reservation)
}

// Key returns the namespace and name of the placeholder for a node.
func (p *Placeholder) Key(node string) types.NamespacedName {
	return types.NamespacedName{Namespace: p.Namespace, Name: placeholderName(node)}
}
