package disruption

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file finds another namespace for a placeholder that admission denies.

// findUsableNamespace returns the first namespace of the evicted Pods that admits a denied placeholder, or "".
func (p *Predictor) findUsableNamespace(placeholder *corev1.Pod, choices *variants) string {
	// Few namespaces may use a reserved pool, and the drain of a zone evicts the Pods of thousands. Passing
	// the placeholder through admission in each of the others would take longer than the plan.
	reserved := p.findConfiningClasses(placeholder)
	for _, namespace := range p.namespaces() {
		if slices.ContainsFunc(reserved, namespace.isKeptOff) {
			continue
		}
		if best, err := p.findBestVariant(placeholder, namespace.name, choices); err == nil && best.problem == "" {
			return namespace.name
		}
	}
	return ""
}

// findConfiningClasses returns the exclusive classes whose taints a Pod tolerates, and whose nodes are the only ones that
// it selects. No class that the Pod names or gets by default can keep it away from those nodes.
func (p *Predictor) findConfiningClasses(pod *corev1.Pod) (classes []*affinityclass.Class) {
	for _, class := range p.state.Policy().Exclusive() {
		constraints := affinityclass.NewChecker(affinityclass.ConstraintsOf(&pod.Spec))
		if _, intrudes := constraints.ReachesReserved(class, pod.Spec.Tolerations); intrudes && len(constraints.Violations(class)) == 0 {
			classes = append(classes, class)
		}
	}
	return classes
}

// otherNamespace is a namespace of the evicted Pods.
type otherNamespace struct {
	name     string
	nsPolicy *policy.NamespacePolicy
	// needsGrant is true if its Pods are certain to be denied reserved nodes without a grant. In doubt it is false, and
	// admission decides.
	needsGrant bool
}

func (n *otherNamespace) isKeptOff(class *affinityclass.Class) bool {
	return n.needsGrant && !n.nsPolicy.Grants(class.Name()) && !class.Grants(n.name)
}

// listNamespaces returns the namespaces of the Pods, sorted by name.
func listNamespaces(read *state.State, pods []*corev1.Pod) (all []*otherNamespace) {
	policies, scope := read.Policy(), read.Options().Scope
	for _, name := range sets.List(sets.New(output.MapSlice(pods, (*corev1.Pod).GetNamespace)...)) {
		object, found := state.Object[*corev1.Namespace](read, state.Namespace, client.ObjectKey{Name: name})
		settings, _ := policies.Namespace(name)
		isEnforced := found && !scope.Excludes(name, object.Labels) && (settings.Mode == policy.Deny || scope.ReservedNodes == policy.Deny)

		// An exemption for all namespaces does not count, because it has not helped in the placeholder's own.
		mayBeExempt := slices.ContainsFunc(policies.Exemptions(), func(e *affinityclass.Exemption) bool {
			return slices.Contains(e.Spec().Namespaces, name)
		})

		nsPolicy := policies.NamespacePolicy(name)
		all = append(all, &otherNamespace{name: name, nsPolicy: nsPolicy, needsGrant: isEnforced && !mayBeExempt && !nsPolicy.Missing})
	}
	return all
}
