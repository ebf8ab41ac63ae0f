package drain

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file finds another namespace for a placeholder that admission denies.

// findUsableNamespace returns the first namespace of the evicted Pods that admits a denied placeholder, or "".
func (p *Predictor) findUsableNamespace(placeholder *corev1.Pod, choices *variants) string {
	// Few namespaces may use a reserved pool, and the drain of a zone evicts the Pods of thousands. Passing
	// the placeholder through admission in each of the others would take longer than the plan.
	reserved := p.findConfiningClasses(placeholder)
	for _, namespace := range p.namespaces() {
		if slices.ContainsFunc(reserved, func(class *affinityclass.Class) bool { return p.isKeptOff(namespace, class) }) {
			continue
		}
		if best, err := p.findBestVariant(placeholder, namespace, choices); err == nil && best.problem == "" {
			return namespace
		}
	}
	return ""
}

// findConfiningClasses returns the exclusive classes whose taints a Pod tolerates, and whose nodes are the only ones that
// it selects. No class that the Pod names or gets by default can keep it away from those nodes.
func (p *Predictor) findConfiningClasses(pod *corev1.Pod) (classes []*affinityclass.Class) {
	for _, class := range p.state.Policy().Exclusive() {
		constraints := affinityclass.Ask(affinityclass.ConstraintsOf(&pod.Spec))
		if _, intrudes := constraints.Intrudes(class, pod.Spec.Tolerations); intrudes && len(constraints.Breaks(class)) == 0 {
			classes = append(classes, class)
		}
	}
	return classes
}

// isKeptOff reports whether a namespace is certain to be denied the nodes of an exclusive class. In doubt it returns
// false, and admission decides.
func (p *Predictor) isKeptOff(name string, class *affinityclass.Class) bool {
	policies, scope := p.state.Policy(), p.state.Options().Scope
	namespace, found := state.Object[*corev1.Namespace](p.state, state.Namespace, client.ObjectKey{Name: name})
	if !found || scope.Excludes(name, namespace.Labels) {
		return false
	}

	settings, _ := policies.Namespace(name)
	isEnforced := settings.Mode == policy.Deny || scope.ReservedNodes == policy.Deny

	tenancy := policies.Tenancy(name)
	mayHaveGrant := class.Grants(name) || tenancy.Entitles(class.Name()) || tenancy.Missing

	// An exemption for all namespaces does not count, because it has not helped in the placeholder's own.
	mayBeExempt := slices.ContainsFunc(policies.Exemptions(), func(e *affinityclass.Exemption) bool {
		return slices.Contains(e.Spec().Namespaces, name)
	})
	return isEnforced && !mayHaveGrant && !mayBeExempt
}
