package diagnose

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// checkPlugins reports the results that depend on other admission plugins.
func checkPlugins(d *Diagnosis) {
	inactiveFindings := map[string]*Finding{} // the AnnotationInactive finding of each namespace
	for _, w := range d.Workloads {
		if it := w.Representative(); it == nil || !it.Governed {
			continue
		}

		if kind := kindOfPlugins(d, w); kind != None {
			for _, it := range w.Items {
				d.add(Fact{Kind: kind, Item: it})
			}
		}

		// If a dry run shows that the Namespace's annotations have no effect, report that once for the namespace.
		plugins := w.Plugins()
		hadNoEffect := plugins.Confirmed && plugins.Rejection == nil && plugins.Added.IsEmpty()
		if len(w.PluginAnnotations) == 0 || !hadNoEffect {
			continue
		}

		name := w.Object.Namespace
		finding := inactiveFindings[name]
		if finding == nil {
			namespace := inventory.Object{APIVersion: "v1", Kind: state.Namespace.Kind, Name: name}
			finding = d.addFinding(Fact{Kind: AnnotationInactive, Item: w.Representative()}, Group{Namespace: name}, namespace)
			inactiveFindings[name] = finding
		}
		finding.Objects = append(finding.Objects, w.Object)
	}
}

// kindOfPlugins returns the Kind of finding for what other admission plugins do to a workload, or None. The first
// case that matches wins.
func kindOfPlugins(d *Diagnosis, w *admit.Workload) Kind {
	plugins := w.Plugins()
	findsNoNode := func(it *admit.Item) bool {
		return d.Restarts.Of(it).Failure != nil && mayNarrowClass(d, it, plugins.Added)
	}
	switch {
	case plugins.Rejection != nil:
		return RejectedByPlugin
	case plugins.Violates && d.Cluster.Injection[w.Object.Namespace]:
		return ConflictsWithInjection
	// In the next two cases, the Pod needs a constraint that a plugin adds. In the first, no dry run has confirmed that
	// the plugin still adds it.
	case plugins.IsAssumed():
		return NeedsAssumedConstraint
	case plugins.Needed:
		return NeedsAddedConstraint
	case plugins.Added.LimitsNodes() && slices.ContainsFunc(w.Items, findsNoNode):
		return LimitedByAddedConstraint
	}
	return None
}

// mayNarrowClass reports whether added constraints may exclude a node that the policy allows. A selector that only
// repeats the class does not.
func mayNarrowClass(d *Diagnosis, it *admit.Item, added constraints.Additions) bool {
	limit := d.LimitOf(it)
	if !limit.HasClasses() { // no class limits the Pod, so there is none to narrow
		return false
	}

	selector := added.Selector.AsSelectorPreValidated()
	isExcluded := func(node *corev1.Node) bool { return limit.Has(node) && !selector.Matches(labels.Set(node.Labels)) }
	return added.Affinity || slices.ContainsFunc(d.Cluster.Nodes(), isExcluded)
}
