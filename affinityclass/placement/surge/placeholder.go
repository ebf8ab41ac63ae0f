package surge

import (
	"fmt"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Placeholder is what the user says of the Pod that reserves room.
type Placeholder struct {
	Namespace     string
	Image         string
	PriorityClass string // by name; empty for the cluster's default
	// Same are labels whose value a host must share with the candidate, beside those by
	// which the Pods that leave are bound. The mode adds none.
	Same []string
	// Free leaves out those by which they are bound.
	Free bool
	// Maintenance are the keys of taints that say that a node is being maintained. They are
	// not tolerated, or the placeholder could land on the node that is next.
	Maintenance []string

	within []v1.NodeSelectorTerm // of which a host must match one; nil for all
}

// NoLabelError says that the candidate lacks a label that a host should share.
type NoLabelError struct{ Node, Label string }

func (e *NoLabelError) Error() string {
	return fmt.Sprintf("node %s has no label %s, so no other node can be required to have the same", e.Node, e.Label)
}

// AppName is the value of app.kubernetes.io/name on every placeholder.
const AppName = "surge-placeholder"

// Pod is the placeholder for a reservation. It runs nothing and may be evicted at
// once, it tolerates the candidate's own taints, and it fits the restricted Pod
// security standard.
func (p *Placeholder) Pod(c *Candidate, r *Reservation) (*v1.Pod, error) {
	required, err := p.required(c.Node)
	if err != nil {
		return nil, err
	}
	pod := &v1.Pod{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: p.Namespace, Name: nameFor(c.Node.Name), Labels: map[string]string{"app.kubernetes.io/name": AppName},
			// Autoscalers leave its host alone: an almost empty node would be taken away again.
			Annotations: map[string]string{"cluster-autoscaler.kubernetes.io/safe-to-evict": "false", "karpenter.sh/do-not-disrupt": "true"},
		},
	}
	pod.Spec = v1.PodSpec{
		Affinity: required, Tolerations: tolerations(p.Lasting(c.Node.Spec.Taints)), PriorityClassName: p.PriorityClass,
		AutomountServiceAccountToken: new(false), EnableServiceLinks: new(false), TerminationGracePeriodSeconds: new(int64(0)),
		SecurityContext: &v1.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: new(int64(65535)), SeccompProfile: &v1.SeccompProfile{Type: v1.SeccompProfileTypeRuntimeDefault},
		},
		Containers: []v1.Container{{
			Name: "pause", Image: p.Image, Resources: resources(r.Requests),
			SecurityContext: &v1.SecurityContext{AllowPrivilegeEscalation: new(false), Capabilities: &v1.Capabilities{Drop: []v1.Capability{"ALL"}}},
		}},
	}
	return pod, nil
}

// nameFor is a Pod's name for a node, which may use up all that a name has.
func nameFor(node string) string {
	const most = 253
	name := "surge-" + node
	return strings.TrimRight(name[:min(len(name), most)], "-.")
}

// required is the node affinity that replicates the candidate's labels, and what else a host
// has to match; nil for none.
func (p *Placeholder) required(node *v1.Node) (*v1.Affinity, error) {
	terms, labels := p.within, slices.Clone(p.Same)
	slices.Sort(labels)
	for _, label := range labels {
		if _, ok := node.Labels[label]; !ok {
			return nil, &NoLabelError{node.Name, label}
		}
	}
	if len(labels) > 0 {
		terms = conjunction([]v1.NodeSelectorTerm{sameAs(node.Labels, slices.Compact(labels)...)}, terms)
	}
	if len(terms) == 0 {
		return nil, nil
	}
	return &v1.Affinity{NodeAffinity: &v1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &v1.NodeSelector{NodeSelectorTerms: terms}}}, nil
}

// tolerations answer the taints that an administrator gave the node.
func tolerations(taints []v1.Taint) []v1.Toleration {
	var all []v1.Toleration
	for _, taint := range taints {
		if taint.Effect != v1.TaintEffectPreferNoSchedule {
			all = append(all, v1.Toleration{Key: taint.Key, Operator: v1.TolerationOpEqual, Value: taint.Value, Effect: taint.Effect})
		}
	}
	return all
}

// Lasting are the taints that a new node of the same kind would have.
func (p *Placeholder) Lasting(taints []v1.Taint) []v1.Taint {
	return slices.DeleteFunc(slices.Clone(taints), func(taint v1.Taint) bool {
		return passing(taint.Key) || slices.Contains(p.Maintenance, taint.Key)
	})
}

// passing says whether a taint tells of a node's condition or of its coming and
// going. Such a taint is no reason to seek a node like it: a placeholder that
// tolerated it could land on another node that is about to go.
// Source: the well-known taints of Kubernetes, of its cloud providers, and those that
// Karpenter and the cluster autoscaler put on nodes that they take away.
func passing(key string) bool {
	switch key {
	case "karpenter.sh/disrupted", "karpenter.sh/disruption", "ToBeDeletedByClusterAutoscaler", "DeletionCandidateOfClusterAutoscaler":
		return true
	}
	return strings.HasPrefix(key, "node.kubernetes.io/") || strings.HasPrefix(key, "node.cloudprovider.kubernetes.io/")
}

// resources are requests; what may not be overcommitted has a limit as well.
func resources(requests placement.Amounts) v1.ResourceRequirements {
	all := v1.ResourceRequirements{Requests: requests.List()}
	if hugeAlone(requests) {
		all.Requests[v1.ResourceCPU] = resource.MustParse("0")
	}
	for name := range requests {
		if strings.Contains(string(name), "/") || strings.HasPrefix(string(name), v1.ResourceHugePagesPrefix) {
			if all.Limits == nil {
				all.Limits = v1.ResourceList{}
			}
			all.Limits[name] = all.Requests[name]
		}
	}
	return all
}

// hugeAlone says whether huge pages are asked without cpu and memory, which the API
// refuses; that nothing of cpu is asked has to be said then.
// Source: validateResourceRequirements of k8s.io/kubernetes/pkg/apis/core/validation.
func hugeAlone(requests placement.Amounts) bool {
	huge := false
	for name := range requests {
		if name == v1.ResourceCPU || name == v1.ResourceMemory {
			return false
		}
		huge = huge || strings.HasPrefix(string(name), v1.ResourceHugePagesPrefix)
	}
	return huge
}
