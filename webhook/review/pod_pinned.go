package review

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// This file holds the rule for a Pod that is pinned to one node, whatever owns it. If the Pod may use
// that node, mutation adds the constraints that prove so by labels, and the kubelet checks them too.
// Otherwise the Pod is a violation.

const nodeNameField = "spec.nodeName"

// pinnedNode returns the one node to which the Pod's author limited it, or "". On an existing Pod,
// spec.nodeName counts only if the record says that the scheduler did not set it.
func (p *podReview) pinnedNode() string {
	own := &p.request.Pod.Spec
	if own.NodeName != "" && (!p.request.Stored || p.record != nil && p.record.Node == own.NodeName) {
		return own.NodeName
	}
	if own.Affinity == nil || own.Affinity.NodeAffinity == nil || p.request.isDaemonSetTemplate() {
		return ""
	}
	if names := affinityclass.PinnedNodes(new(own.PodSpec())); len(names) == 1 {
		return names[0]
	}
	return ""
}

var (
	errNoNodes   = errors.New("no Nodes were read")
	errWrongNode = errors.New("the Pod may not use its node")
)

// useNodes sets how the review looks up the node of a pinned Pod. A node that is not cached may be
// new, so it is read live.
func (r *Reviewer) useNodes(ctx context.Context, p *podReview, live bool) {
	var last string
	var node *corev1.Node
	var err error
	p.node = func(name string) (*corev1.Node, error) {
		if name == last {
			return node, err
		}
		last = name
		if node, err = r.options.cachedNode(name); r.options.ReadNode != nil && (live || node == nil) {
			node, err = r.options.ReadNode(ctx, p.request.Namespace, name)
		}
		if err != nil {
			node, err = nil, &policy.Unread{What: "the node to which it is pinned", Reason: err}
		} else if rec, on := ctx.Value(recordingKey{}).(*Recording); on {
			rec.Node = &metav1.ObjectMeta{}
			if node != nil {
				rec.Node.Name, rec.Node.Labels = node.Name, node.Labels
			}
		}
		return node, err
	}
}

func (o *Options) cachedNode(name string) (*corev1.Node, error) {
	if o.Node != nil {
		return o.Node(name), nil
	}
	var known []*corev1.Node
	if o.Nodes != nil {
		known = o.Nodes()
	}
	if len(known) == 0 {
		return nil, errNoNodes
	}
	if i := slices.IndexFunc(known, func(node *corev1.Node) bool { return node.Name == name }); i >= 0 {
		return known[i], nil
	}
	return nil, nil
}

// nodeFit says how a node relates to a Pod's classes, its fence and the reserved nodes.
type nodeFit struct {
	inside    []*affinityclass.Class // for each class that has the node: that class, or a previous one
	outside   []*affinityclass.Class // the classes that lack it
	allowed   *affinityclass.Class   // a class of the allow-list that has it
	permitted bool                   // the node is inside the fence and not reserved for others
}

// fitOf evaluates a node, which is nil if it is not known. Such a node may join any class later.
func (p *podReview) fitOf(node *corev1.Node, classes []*affinityclass.Class, policies *policy.Snapshot) (fit nodeFit) {
	has := func(class *affinityclass.Class) bool { return node != nil && class.Has(node) }
	for _, class := range classes {
		former := p.former[class.Name()]
		candidates := append([]*affinityclass.Class{class}, existingClasses(policies, former)...)
		if i := slices.IndexFunc(candidates, has); i >= 0 {
			fit.inside = append(fit.inside, candidates[i])
		} else if !slices.Contains(former, policy.NoneBefore) {
			fit.outside = append(fit.outside, class)
		}
	}
	allowed, reserved := existingClasses(policies, p.tenancy.Allowed), p.reservedClasses(policies)
	if i := slices.IndexFunc(allowed, has); i >= 0 {
		fit.allowed = allowed[i]
	}
	fit.permitted = (!p.tenancy.Restricted || fit.allowed != nil) && (len(reserved) == 0 || node != nil && !slices.ContainsFunc(reserved, has))
	return fit
}

// nodeMatters reports whether some node is closed to the Pod.
func (p *podReview) nodeMatters(policies *policy.Snapshot) bool {
	return len(p.compiled) > 0 || p.tenancy.Restricted || len(p.reservedClasses(policies)) > 0
}

// injectPinned returns the constraints that prove that the Pod may run on its node: those of its
// classes, of an allowed class, and against the exclusive classes whose taints it tolerates.
// Preferences and spread have no use here. Tolerations are added only where injection is on.
func (p *podReview) injectPinned(name string, classes []*affinityclass.Class, policies *policy.Snapshot) (*affinityclass.Injection, error) {
	if !p.nodeMatters(policies) {
		return nil, nil
	}
	node, err := p.node(name)
	if err != nil {
		return nil, err
	}
	fit := p.fitOf(node, classes, policies)
	if len(fit.outside) > 0 || !fit.permitted || len(p.forbidden) > 0 {
		return nil, errWrongNode
	}
	own := slices.DeleteFunc(fit.inside, func(class *affinityclass.Class) bool { return !p.mayUse(class) })
	injection, err := p.request.inject(own)
	if err != nil {
		return nil, err
	}
	added := &affinityclass.Injection{}
	if injection != nil && p.injects {
		added.Tolerations, added.ReplacedTolerations = injection.Tolerations, injection.ReplacedTolerations
	}
	after := p.request.Pod
	after.edit(injection.Apply)
	constraints, proof := affinityclass.Ask(after.Spec.Constraints), own
	if fit.allowed != nil {
		if _, leaves := constraints.Leaves(&p.tenancy.Fence); leaves {
			proof = append(proof, fit.allowed)
		}
	}
	for _, class := range proof {
		added.Classes = append(added.Classes, class.Name())
	}
	for _, class := range p.reservedClasses(policies) {
		if _, intrudes := constraints.Intrudes(class, after.Spec.Tolerations); intrudes {
			proof = append(proof, class.Complement(node))
		}
	}
	if injection, err = p.request.inject(proof); injection != nil {
		added.NodeSelector, added.NodeAffinity = injection.NodeSelector, injection.NodeAffinity
	}
	if err != nil || added.NodeAffinity == nil && len(added.NodeSelector)+len(added.Tolerations) == 0 {
		return nil, err
	}
	return added, nil
}

// misplacement describes a Pod that is pinned to a node which it may not use.
type misplacement struct {
	violation affinityclass.Violation
	classes   []*affinityclass.Class // the classes that lack the node
	fenced    bool                   // the node may be outside the fence, or reserved
	untainted *affinityclass.Class   // set if a DaemonSet chose the node only because it lacks this class's taints
	err       error                  // why the node could not be read
}

// checkPinnedNode returns nil unless the Pod is pinned to a node that it may not use, or that could not
// be read. proven is true if the Pod's constraints have no violation.
func (p *podReview) checkPinnedNode(policies *policy.Snapshot, proven bool) *misplacement {
	name, spec := p.pinnedNode(), &p.request.Pod.Spec
	_, mirror := p.request.Pod.Metadata.Annotations[lineage.AnnotationMirrorPod]
	switch {
	case name == "" || !p.nodeMatters(policies):
		return nil
	case len(p.forbidden) > 0, mirror && p.tenancy.Restricted:
		return nil // a violation on any node
	case proven && p.request.Stored && spec.NodeName != "":
		return nil // it runs there, so the kubelet has checked its constraints
	case proven && spec.NodeName == "" && slices.ContainsFunc(p.compiled, pinsItsPods):
		return nil // the class chose the node
	}
	node, err := p.node(name)
	fit := p.fitOf(node, p.compiled, policies)
	if len(fit.outside) == 0 && fit.permitted {
		return nil
	}
	if err != nil && !proven {
		if _, contradiction := p.request.inject(p.compiled); contradiction != nil {
			return nil // a violation on any node
		}
	}
	m := &misplacement{classes: fit.outside, fenced: !fit.permitted, err: err}
	which := "node " + quoted(name) + ", which"
	if p.request.ofDaemonSet() { // one message for all nodes, so that their Events are aggregated
		which, m.untainted = "a node that", p.untaintedReservation(name, fit, policies)
	}
	m.violation = affinityclass.Violation{Fence: p.tenancy.Restricted, Field: nodeNameField,
		Message: fmt.Sprintf("it is pinned to %s is %s", which, p.closedNodes(policies))}
	if spec.NodeName == "" || p.request.Stored {
		m.violation.Field = affinityclass.NodeAffinityField
	}
	return m
}

// untaintedReservation returns the exclusive class that alone closes a node to the Pod, if the node has
// none of its taints and the Pod would not tolerate them. Such a node is no secret, because the
// namespace's other Pods can be scheduled on it.
func (p *podReview) untaintedReservation(name string, fit nodeFit, policies *policy.Snapshot) (untainted *affinityclass.Class) {
	node, _ := p.options.cachedNode(name) // a live read has no taints; this chooses only the message
	if node == nil || len(fit.outside) > 0 || p.tenancy.Restricted && fit.allowed == nil {
		return nil
	}
	onNode := func(taint v1alpha1.ExclusiveTaint) bool { return slices.ContainsFunc(node.Spec.Taints, taint.Matches) }
	for _, class := range p.reservedClasses(policies) {
		if !class.Has(node) {
			continue
		}
		if _, tolerates := p.constraints.Intrudes(class, p.request.Pod.Spec.Tolerations); tolerates || slices.ContainsFunc(class.ExclusiveTaints(), onNode) {
			return nil
		}
		untainted = class
	}
	return untainted
}

func (r *Request) ofDaemonSet() bool {
	controller := r.creation().Controller
	return controller != nil && *controller == daemonSetKind
}

func pinsItsPods(class *affinityclass.Class) bool {
	required := class.Scheduling().NodeAffinity.Required
	return affinityclass.PinnedNodes(&corev1.PodSpec{Affinity: &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: required}}}) != nil
}

// closedNodes describes the nodes that the Pod may not use.
func (p *podReview) closedNodes(policies *policy.Snapshot) string {
	var ways []string
	for _, class := range p.compiled {
		ways = append(ways, fmt.Sprintf("outside class %q", class.Name()))
	}
	if len(ways) == 0 && p.tenancy.Restricted {
		ways = append(ways, "outside the allowed classes")
	}
	if len(ways) == 0 {
		ways = append(ways, "unknown")
	}
	if len(p.reservedClasses(policies)) > 0 {
		ways = append(ways, "reserved for other namespaces")
	}
	return strings.Join(ways, " or ")
}

// pinnedVerdict is the verdict for a misplaced Pod. Unless m.untainted is set, its reason and text
// depend only on the Pod and the policy, so they do not reveal whether the node exists.
func (p *podReview) pinnedVerdict(m *misplacement, policies *policy.Snapshot) Verdict {
	if m.err != nil {
		v := p.policyUnread(m.err)
		if errors.Is(m.err, errNoNodes) {
			v = p.deny(&denial{kind: Unknown, reason: ClassUnreadable, code: http.StatusServiceUnavailable, cause: CauseClass, field: m.violation.Field,
				problem: "it is pinned to a node by " + m.violation.Field + ", and no Nodes were read", fixes: byUser("add that Node to the input")})
		}
		if p.action == v1alpha1.Deny || !enforces(p.request.Mode) {
			return v
		}
		return v.admitWithWarning("admitted because its class is not enforced")
	}
	reason := ClassReserved
	if p.tenancy.Restricted {
		reason = FenceBroken
	} else if len(p.compiled) > 0 {
		reason = ContractBroken
	}
	explain := (*adviser).explainPinned
	if m.untainted != nil {
		explain = func(*adviser, affinityclass.Violation) (string, []Fix) { return explainUntainted(m.untainted) }
	}
	return p.violated(reason, []affinityclass.Violation{m.violation}, policies, explain)
}
