package audit

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Change is a proposed write: the new version of an object, or its deletion if Gone is true.
type Change struct {
	Kind   schema.GroupKind
	Object client.Object
	Gone   bool
}

// affectedFunc reports whether a change may alter the result for any of the subjects, which share
// one request and had the result before.
type affectedFunc func(group []*subject, before *Stand) bool

func alwaysAffected([]*subject, *Stand) bool { return true }

// affectedBy returns a filter for the subjects that need a second evaluation after the changes. The
// filter may have false positives, but no false negatives.
func affectedBy(now *state.State, changes []Change) affectedFunc {
	each := make([]affectedFunc, len(changes))
	for n := range changes {
		each[n] = changes[n].affects(now)
	}
	return func(group []*subject, before *Stand) bool {
		request := group[0].request
		needsNeighbours := request != nil && (&Pod{Pod: request.Pod}).requiresNeighbours() // neighbours may be in any namespace
		return needsNeighbours || slices.ContainsFunc(each, func(affects affectedFunc) bool { return affects(group, before) })
	}
}

// affects returns the filter for one change.
func (c *Change) affects(now *state.State) affectedFunc {
	switch name := c.Object.GetName(); {
	case c.Kind == state.Node:
		classes := classesOfNode(now, c)
		return func(group []*subject, before *Stand) bool {
			return slices.ContainsFunc(strings.Split(before.Class, ","), classes) || // it may be the class's last node, or its first
				slices.ContainsFunc(group, func(s *subject) bool {
					return s.node == name || s.request != nil && s.request.Pod.Spec.NodeName == name
				})
		}
	case c.Kind == state.Namespace && len(ExemptionsOf(now.Policy(), name)) == 0 && !slices.ContainsFunc(releasesIn(now, name), deploysElsewhere):
		return func(group []*subject, _ *Stand) bool { return group[0].object.Namespace == name }
	case c.Kind == state.AffinityClass && !c.reservesNodes(now.Policy()):
		return func(group []*subject, before *Stand) bool {
			return before.rank() != review.Clean || before.Reason == review.ClassChanging ||
				now.Policy().Tenancy(group[0].object.Namespace).Restricted || slices.Contains(strings.Split(before.Class, ","), name)
		}
	}
	return alwaysAffected
}

// classesOfNode returns a function that reports whether a class contains the changed node, before or
// after the change.
func classesOfNode(now *state.State, c *Change) func(name string) bool {
	before, policies := nodeNamed(now, c.Object.GetName()), now.Policy()
	after, _ := c.Object.(*corev1.Node)
	return func(name string) bool {
		class, err := policies.Class(name)
		return err == nil && (before != nil && class.Has(before) || after != nil && class.Has(after))
	}
}

// reservesNodes reports whether the changed class is exclusive before or after the change. It then
// concerns Pods that do not name it.
func (c *Change) reservesNodes(known *policy.Snapshot) bool {
	if class, ok := c.Object.(*v1alpha1.AffinityClass); ok && class.Spec.Exclusive != nil {
		return true
	}
	before, err := known.Class(c.Object.GetName())
	return err == nil && len(before.ExclusiveTaints()) > 0
}

func deploysElsewhere(release *lineage.Object) bool {
	return release.Release.TargetNamespace != "" && release.Release.TargetNamespace != release.Namespace
}

// affectedNamespaces returns the namespaces in which a verdict may change. "" means all of them.
func (c *Change) affectedNamespaces(known *policy.Snapshot) []string {
	name := c.Object.GetName()
	if c.Kind == state.Namespace && len(ExemptionsOf(known, name)) == 0 {
		return []string{name}
	}
	governs, ok := (&policy.Tenant{Namespace: c.Object.GetNamespace(), Name: name}).Governs()
	if c.Kind != state.Tenant || !ok || governs == tenantv1.Root {
		return []string{""}
	}
	var below []string
	for namespace := range known.Governed() {
		if slices.Contains(tenantv1.Path(namespace), governs) {
			below = append(below, namespace)
		}
	}
	return below
}
