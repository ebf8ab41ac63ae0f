package inventory

import (
	"cmp"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Cluster is the policy and the nodes as they are under the assumptions of a Scenario. All of it is in memory.
//
// A namespace is governed if it has a mode (audit, warn or deny), in which the webhook reviews its Pods. To adopt a
// namespace is to start governing it. A HelmRelease is underived if it names a class that the webhook has not yet
// passed to its chart.
type Cluster struct {
	Scenario
	State *state.State
	Nodes func() []*corev1.Node // the State's nodes at the time of the first call
	Now   time.Time
}

// NewCluster returns the Cluster of a State.
func NewCluster(s *state.State, scenario Scenario, now time.Time) *Cluster {
	nodes := sync.OnceValue(func() []*corev1.Node { return state.Objects[*corev1.Node](s, state.Node) })
	return &Cluster{Scenario: scenario, State: s, Nodes: nodes, Now: now}
}

// Policy returns the classes, exemptions and namespace settings.
func (c *Cluster) Policy() *policy.Snapshot { return c.State.Policy() }

// Node returns a node, or nil.
func (c *Cluster) Node(name string) *corev1.Node {
	node, _ := state.Object[*corev1.Node](c.State, state.Node, types.NamespacedName{Name: name})
	return node
}

// NodeBeforeChange is like Node, and also finds a node that the predicted change deletes.
func (c *Cluster) NodeBeforeChange(name string) *corev1.Node {
	if c.PredictsChange() {
		for _, changed := range c.Change.Nodes {
			if changed.Before != nil && changed.Before.Name == name {
				return changed.Before
			}
		}
	}
	return c.Node(name)
}

// UnreadNodes returns why the nodes were not read, or nil.
func (c *Cluster) UnreadNodes() *state.Unread { return c.State.Unread("", state.Node) }

// UnreadTenants returns why the Tenants of a namespace were not read, or nil.
func UnreadTenants(s *state.State, namespace string) *state.Unread {
	return s.Unread(namespace, s.Options().Tenants.Kind().GroupKind())
}

// Namespace returns a Namespace, or nil if it was not read.
func (c *Cluster) Namespace(name string) *corev1.Namespace {
	object, _ := state.Object[*corev1.Namespace](c.State, state.Namespace, types.NamespacedName{Name: name})
	return object
}

// Settings returns what the labels and annotations of a namespace say.
func (c *Cluster) Settings(namespace string) policy.Namespace {
	settings, _ := c.State.Policy().Namespace(namespace)
	return settings
}

// assumesMode reports whether the Scenario replaces the mode of every namespace.
func (c *Cluster) assumesMode() bool { return c.Mode != "" }

// AwaitsSettings reports whether the scan assumes settings that are not in effect yet. The Pods that it predicts may
// then differ from those that a restart would create today.
func (c *Cluster) AwaitsSettings(namespace string) bool {
	settings := c.Settings(namespace)
	// The inject label has no effect until the namespace is governed.
	isUngoverned := settings.Mode == ""
	awaitsAdoption := isUngoverned && (c.Adoption || settings.Inject)

	assumesInjection := c.Injection[namespace]
	return awaitsAdoption || assumesInjection || c.AssumedSettings || c.PredictsChange()
}

// IsExcluded reports whether a namespace is outside the webhook's scope, so that no label can make it governed.
func (c *Cluster) IsExcluded(namespace string) bool {
	object := c.Namespace(namespace)
	return object != nil && c.State.Options().Scope.Excludes(namespace, object.Labels)
}

// IsGoverned reports whether a namespace is governed now, or is being adopted.
func (c *Cluster) IsGoverned(namespace string) bool {
	hasMode := c.Settings(namespace).Mode != ""
	if hasMode {
		return true
	}
	return c.Adoption && !c.IsExcluded(namespace)
}

// ModeOf returns the mode in which a namespace is evaluated, and whether its verdicts count. An ungoverned
// namespace is evaluated in deny mode, to show what governing it would do.
func (c *Cluster) ModeOf(namespace string) (mode policy.Mode, counts bool) {
	if c.assumesMode() {
		return c.Mode, !c.IsExcluded(namespace)
	}

	actual := c.Settings(namespace).Mode
	isGoverned := actual != ""
	return cmp.Or(actual, policy.Deny), isGoverned
}

// LimitOf returns the nodes to check a Pod against. A release that has received its class applies it
// even in a namespace that is not governed.
func (c *Cluster) LimitOf(namespace string, v *review.Verdict) nodelimit.Limit {
	isUngoverned := !c.assumesMode() && !c.IsGoverned(namespace)
	if isUngoverned && (v.Facts.Release == nil || policy.Underived(v.Facts.Release)) {
		return nodelimit.Limit{} // nothing limits the Pod
	}
	return nodelimit.Of(c.State.Policy(), namespace, v)
}

// LacksNodes reports whether a limit is known to contain no node.
func (c *Cluster) LacksNodes(limit nodelimit.Limit) bool {
	return limit.HasClasses() && c.UnreadNodes() == nil && !slices.ContainsFunc(c.Nodes(), limit.Has)
}

// ReportsNoNodes is like LacksNodes, but reads the status of the classes. It needs no permission to list Nodes.
func (c *Cluster) ReportsNoNodes(limit nodelimit.Limit) bool {
	mayHaveNodes := func(class *affinityclass.Class) bool {
		object, found := state.Object[*v1alpha1.AffinityClass](c.State, state.AffinityClass, types.NamespacedName{Name: class.Name()})
		isCurrent := func(condition metav1.Condition) bool { return condition.ObservedGeneration == object.Generation }
		hasCurrentStatus := found && slices.ContainsFunc(object.Status.Conditions, isCurrent)
		return !hasCurrentStatus || object.Status.Nodes.Matching > 0
	}
	return limit.HasClasses() && !slices.ContainsFunc(limit.Classes, mayHaveNodes)
}

// ClassOfRelease returns the class that a release passes to its chart, now or once the server has
// processed the release. It returns nil if there is none.
func (c *Cluster) ClassOfRelease(release *lineage.Object) *affinityclass.Class {
	if release == nil {
		return nil
	}

	// In an ungoverned namespace, the server never processes an underived release.
	_, governed := c.ModeOf(release.Namespace)
	if policy.Underived(release) && !governed {
		return nil
	}
	class, _ := c.State.Policy().Class(policy.OfRelease(release).Class)
	return class
}

// ReservedFor returns an exclusive class that contains the Pod's node and is not granted to the Pod's namespace, or
// nil. It also returns nil if the Tenants were not read, because a Tenant may grant the class.
func (c *Cluster) ReservedFor(pod *Subject) *affinityclass.Class {
	policies := c.State.Policy()
	namespace := pod.Object.Namespace
	if len(policies.Exclusive()) == 0 || UnreadTenants(c.State, namespace) != nil {
		return nil
	}

	node := c.Node(pod.Node)
	for _, class := range policies.Exclusive() {
		if node != nil && class.Has(node) && !policies.NamespacePolicy(namespace).Grants(class.Name()) {
			return class
		}
	}
	return nil
}
