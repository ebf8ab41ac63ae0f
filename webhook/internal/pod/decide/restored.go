package decide

import (
	"cmp"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file decides whether a restored Pod waits behind affinityclass.RestoreGate. Waiting is no denial, and the leader
// asks again, so these rules may use cached nodes.

// WaitCause says what a restored Pod waits for.
type WaitCause int

// The causes.
const (
	NoCause           WaitCause = iota // the Pod can start
	ReadFailed                         // its owners, its volumes or the policy could not be read
	TenantMissing                      // the Tenant of its namespace, or one above it, does not exist
	ReleaseClassUnset                  // the class of its release is not known yet
	ClassMissing                       // its class does not exist
	ClassEmpty                         // its class has no nodes
	ClassTainted                       // it tolerates no node of its class
	ClassLost                          // it had a class, and would get none
	DefaultLost                        // it preferred the nodes of a default class, and both are gone
	ClassNotAddable                    // its constraints do not let an update add its class
	WouldBeDenied                      // validation would deny it
)

// Wait is the reason why a restored Pod cannot start yet.
type Wait struct {
	Cause WaitCause
	Class string // for ClassMissing, ClassEmpty and ClassTainted
	Err   error  // for ReadFailed and ClassNotAddable
}

// Injected is what injection would make of a restored Pod.
type Injected struct {
	Pod        *decoded.Pod
	Classes    []*affinityclass.Class // the classes that injection has applied
	Err        error                  // why it could not apply them
	VolumesErr error                  // why it could not read the Pod's volumes
}

// ErrTermsCannotChange means that a Pod needs other node affinity terms than an update can give it.
var ErrTermsCannotChange = errors.New("an update cannot add, remove or replace a term of a Pod's required node affinity")

var errOldConstraints = errors.New("the Pod has node constraints from its backup that an update cannot remove, and no node of its class has them")

// FindWait returns what a restored Pod waits for in every mode. admitted reports whether validation would admit the
// injected Pod.
func FindWait(d *gather.Description, injected Injected, admitted bool) Wait {
	// 1. Something that decides its class is missing.
	if err := cmp.Or(TransientError(d), injected.VolumesErr); err != nil {
		return Wait{Cause: ReadFailed, Err: err}
	}
	switch {
	case d.NamespacePolicy.Missing, mayAwaitTenantDefault(d):
		return Wait{Cause: TenantMissing}
	case d.Classes.Awaited:
		return Wait{Cause: ReleaseClassUnset}
	case d.Unusable != nil && !d.Unusable.Malformed && errors.Is(d.Unusable.Err, policy.ErrClassNotFound):
		return Wait{Cause: ClassMissing, Class: d.Unusable.Name}
	}

	// 2. Its class may still describe the nodes of the old cluster. A stored Pod cannot follow a later edit.
	if wait := findUnusableNodes(d, injected); wait.Cause != NoCause {
		return wait
	}

	// 3. Its class cannot be added, or it breaks a rule.
	if d.LosesRestoreGate && errors.Is(injected.Err, ErrTermsCannotChange) {
		return Wait{Cause: ClassNotAddable, Err: injected.Err}
	}
	if !admitted {
		return Wait{Cause: WouldBeDenied}
	}
	if d.LosesRestoreGate && keepsUnmatchedConstraints(d, injected) {
		return Wait{Cause: ClassNotAddable, Err: errOldConstraints}
	}

	// 4. It would be admitted without the class that it had. A new Pod then keeps its old constraints, which is enough
	// if a node has them. A Pod that has waited may have lost them, and must not start with neither.
	losesClass := d.HadClass() && d.Injects && len(injected.Classes) == 0
	switch {
	case !losesClass:
		return Wait{}
	case d.LosesRestoreGate && injected.Err != nil:
		return Wait{Cause: ClassNotAddable, Err: injected.Err}
	case d.LosesRestoreGate || !someNode(d, selectedBy(&d.Pod)):
		return Wait{Cause: ClassLost}
	}
	return Wait{}
}

// mayAwaitTenantDefault reports whether a Pod would get the cluster's default instead of the default that it had, in a
// namespace that has the name of a tenant's. Until its Tenant is restored, only a label shows that it has one.
func mayAwaitTenantDefault(d *gather.Description) bool {
	if !d.HadClass() || d.NamespacePolicy.Tenant || !d.NamespacePolicy.DefaultByCluster || len(tenantv1.Path(d.Namespace)) < 2 {
		return false
	}
	had := d.Record.Classes[0]
	getsDefault := d.Optional != nil || d.Classes.Origins[d.NamespacePolicy.Default] == gather.FromDefault
	return getsDefault && d.Record.Sources[had] == gather.FromDefault && had != d.NamespacePolicy.Default
}

// keepsUnmatchedConstraints reports whether what is left of an earlier injection would keep the Pod Pending.
func keepsUnmatchedConstraints(d *gather.Description, injected Injected) bool {
	keepsSome := d.HadClass() && len(injected.Classes) > 0 && (d.Record.NodeAffinity != nil || len(d.Record.NodeSelector) > 0)
	return keepsSome && !slices.ContainsFunc(injected.Classes, (*affinityclass.Class).ScalesFromZero) && !someNode(d, selectedBy(injected.Pod))
}

// findUnusableNodes returns a Wait if the Pod could run on no node of a class that is injected, or of the default that
// it prefers.
func findUnusableNodes(d *gather.Description, injected Injected) Wait {
	isTolerated := func(node *corev1.Node) bool {
		return !slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool {
			blocks := taint.Effect != corev1.TaintEffectPreferNoSchedule && !taints.IsTransient(taint.Key)
			return blocks && !taints.IsTolerated(&taint, injected.Pod.Spec.Tolerations...)
		})
	}

	classes := injected.Classes
	if bindsVolumeInDefault(d, injected) {
		if d.Optional != nil {
			classes = []*affinityclass.Class{d.Optional.Class}
		} else if !someNode(d, preferredBy(d.Record.Preferred)) {
			return Wait{Cause: DefaultLost}
		}
	}

	for _, class := range classes {
		switch {
		case class.ScalesFromZero(): // an autoscaler adds a node only for a Pod without gates
		case !someNode(d, class.Has):
			return Wait{Cause: ClassEmpty, Class: class.Name()}
		case !someNode(d, func(node *corev1.Node) bool { return class.Has(node) && isTolerated(node) }):
			return Wait{Cause: ClassTainted, Class: class.Name()}
		}
	}
	return Wait{}
}

// bindsVolumeInDefault reports whether a Pod with a claim has only preferred a default class. It may run anywhere, but
// its volume then stays there. An empty class annotation gives up that preference.
func bindsVolumeInDefault(d *gather.Description, injected Injected) bool {
	_, isAnnotated := d.Pod.Metadata.Annotations[policy.ClassAnnotation]
	preferredDefault := d.Record != nil && !d.HadClass() && len(d.Record.Preferred) > 0
	hasClass := len(d.Classes.Names)+len(injected.Classes) > 0
	return d.Injects && preferredDefault && len(d.Pod.Spec.Claims) > 0 && !hasClass && !isAnnotated
}

// GetsRestoreGate reports whether a new, restored Pod gets the gate for a Wait. decision is what validation would
// decide without the gate.
//
// A gated Pod takes the place of one that its controller could create, perhaps under an exemption. That is worth it
// only to keep a volume from starting empty, or if the rest of the restore may still save the Pod.
func GetsRestoreGate(d *gather.Description, wait Wait, decision *Decision) bool {
	switch {
	case wait.Cause == NoCause:
		return false
	case len(d.Pod.Spec.Claims) > 0:
		return true
	case d.PinnedNode != "": // such as the copy of a DaemonSet's Pod
		return false
	case wait.Cause != WouldBeDenied:
		return true
	}

	lacksAllowedClass := len(d.Policy.ExistingClasses(d.NamespacePolicy.Allowed)) < len(d.NamespacePolicy.Allowed)
	return lacksAllowedClass || len(decision.Finding.Violations) == 0
}

// someNode reports whether a node matches. It is true if no node is known.
func someNode(d *gather.Description, matches func(*corev1.Node) bool) bool {
	if d.Caches.Nodes == nil {
		return true
	}
	nodes := d.Caches.Nodes()
	return len(nodes) == 0 || slices.ContainsFunc(nodes, matches)
}

// selectedBy returns a test for the nodes that a Pod's required constraints select.
func selectedBy(pod *decoded.Pod) func(*corev1.Node) bool {
	required := nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: pod.Spec.PodSpec()})
	return func(node *corev1.Node) bool {
		matches, _ := required.Match(node) // an invalid term matches no node
		return matches
	}
}

// preferredBy returns a test for the nodes that one of the terms prefers.
func preferredBy(terms []corev1.PreferredSchedulingTerm) func(*corev1.Node) bool {
	preferred, err := nodeaffinity.NewPreferredSchedulingTerms(terms)
	return func(node *corev1.Node) bool { return err == nil && preferred.Score(node) > 0 }
}
