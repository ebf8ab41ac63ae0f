package review

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file keeps Pods off the nodes of the exclusive classes that their namespace is not allowed.

// checkExclusive returns a violation for each exclusive class whose nodes the Pod could reach with
// these tolerations, or by naming a node.
func (p *podReview) checkExclusive(policies *policy.Snapshot, tolerations []corev1.Toleration) (intrusions []affinityclass.Violation) {
	for _, class := range policies.Exclusive() {
		if p.tenancy.Entitles(class.Name()) {
			continue
		}
		if message := p.namesNodeOf(class); message != "" {
			intrusions = append(intrusions, affinityclass.Violation{Class: class.Name(), Field: nodeNameField, Message: "its nodes are reserved, and " + message})
		} else if violation, ok := p.constraints.Intrudes(class, tolerations); ok {
			intrusions = append(intrusions, violation)
		}
	}
	return intrusions
}

// namesNodeOf returns a message if spec.nodeName may be a node of the class, and "" otherwise. A
// node that does not exist yet may join the class, so only the Pod's constraints can rule that out.
// The kubelet checks them, except for a mirror Pod.
func (p *podReview) namesNodeOf(class *affinityclass.Class) string {
	if !p.request.namesNode() {
		return ""
	}
	name := quoted(p.request.Pod.Spec.NodeName)
	_, mirror := p.request.Pod.Metadata.Annotations[lineage.AnnotationMirrorPod]
	switch {
	case p.node != nil && class.Has(p.node):
		return fmt.Sprintf("%s %s is one of them", nodeNameField, name)
	case p.node == nil && (p.nodeErr != nil || mirror || !p.constraints.Avoids(class)):
		return fmt.Sprintf("%s %s is not a known node, so it may be one of them", nodeNameField, name)
	}
	return ""
}

// namesNode reports whether the author of a new Pod chose its node.
func (r *Request) namesNode() bool { return r.Pod.Spec.NodeName != "" && !r.Stored }

// findNode looks up the node in spec.nodeName, if an exclusive class makes it matter.
func (r *Reviewer) findNode(ctx context.Context, p *podReview, policies *policy.Snapshot, live bool) {
	if !p.request.namesNode() || len(policies.Exclusive()) == 0 {
		return
	}
	name := p.request.Pod.Spec.NodeName
	p.node, p.nodeErr = nil, nil
	var known []*corev1.Node
	if r.options.Nodes != nil {
		known = r.options.Nodes()
	}
	switch i := slices.IndexFunc(known, func(node *corev1.Node) bool { return node.Name == name }); {
	case live && r.options.ReadNode != nil:
		p.node, p.nodeErr = r.options.ReadNode(ctx, p.request.Namespace, name)
	case i >= 0:
		p.node = known[i]
	case len(known) == 0 && r.options.ReadNode == nil:
		p.nodeErr = errNoNodes
	}
	if rec, on := ctx.Value(recordingKey{}).(*Recording); on && p.nodeErr == nil {
		rec.Node = &metav1.ObjectMeta{}
		if p.node != nil {
			rec.Node.Name, rec.Node.Labels = p.node.Name, p.node.Labels
		}
	}
}

var errNoNodes = errors.New("no Nodes were read")

// exclusiveVerdict is the verdict for a Pod that could run on reserved nodes.
func (p *podReview) exclusiveVerdict(intrusions []affinityclass.Violation) Verdict {
	first := intrusions[0]
	if first.Field == nodeNameField && p.nodeErr != nil {
		return p.policyUnread(&policy.Unread{What: "the node in " + nodeNameField + " (it may be reserved by an exclusive AffinityClass)", Reason: p.nodeErr})
	}
	d := &denial{kind: Denied, reason: ClassReserved, code: http.StatusForbidden, problem: violationText(first)}
	if more := len(intrusions) - 1; more > 0 {
		d.problem += fmt.Sprintf(" (and those of %d more classes)", more)
	}
	allow := fmt.Sprintf("ask the platform admin to add %q to annotation %s of the namespace", first.Class, policy.AllowedClassesAnnotation)
	switch {
	case !p.tenancy.Restricted || p.tenancy.SelfRestricted: // starting a list here would deny the other Pods
		allow = fmt.Sprintf("ask the platform admin for a separate namespace whose fence lists %q", first.Class)
	case p.tenancy.Tenant && !p.tenancy.RestrictedByNamespace:
		allow = fmt.Sprintf("ask the platform admin to add %q to the allowed classes of the top-level Tenant", first.Class)
	}
	switch {
	case slices.Contains(p.classes, first.Class):
		d.problem += "; naming an exclusive class does not entitle a Pod to it"
		d.fix = allow
	case first.Field == nodeNameField:
		d.fix = "remove " + nodeNameField + ", or " + allow
	default:
		d.fix = "remove the toleration, exclude those nodes with a node selector or node affinity, or " + allow
	}
	d.broken, d.causes = intrusions, violationCauses(intrusions)
	if p.request.ready != nil {
		d.fix += afterGates
	}
	return p.applyAction(p.deny(d))
}

// addedTolerations returns the tolerations that an update adds to a Pod. A change of
// tolerationSeconds adds none.
func addedTolerations(pod, old *Pod) (added []corev1.Toleration) {
	had := map[corev1.Toleration]bool{}
	for _, toleration := range old.Spec.Tolerations {
		toleration.TolerationSeconds = nil
		had[toleration] = true
	}
	for _, toleration := range pod.Spec.Tolerations {
		if toleration.TolerationSeconds = nil; !had[toleration] {
			added = append(added, toleration)
		}
	}
	return added
}

// evaluateAddedTolerations checks the tolerations that an update adds against the exclusive classes.
// Exemptions do not apply, because they cover the creator of a Pod.
func (r *Reviewer) evaluateAddedTolerations(ctx context.Context, req *Request, added []corev1.Toleration) Verdict {
	update := *req
	update.Stored = true
	p := &podReview{request: &update, options: &r.options}
	evaluate := func(policies *policy.Snapshot, err error) Verdict {
		if err != nil {
			return p.policyUnread(err)
		}
		p.tenancy, p.constraints = policies.Tenancy(req.Namespace), affinityclass.Ask(req.Pod.Spec.Constraints)
		intrusions := p.checkExclusive(policies, added)
		if len(intrusions) == 0 {
			return Verdict{Kind: NotGoverned, Reason: Unchanged}
		}
		p.action = p.fenceAction()
		return p.exclusiveVerdict(intrusions)
	}
	v := evaluate(r.policies.Current(ctx, req.Namespace))
	if v.Kind == Denied {
		v = evaluate(r.policies.Live(ctx, req.Namespace, nil))
	}
	return r.tolerate(ctx, p, v, nil, nil)
}
