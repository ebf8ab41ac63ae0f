package source

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// PolicyMistakes returns the keys of Namespaces that have no effect, and the exemptions that are wider
// than they look. The mistakes of workloads and releases are among the findings of a scan.
func PolicyMistakes(st *state.State) (found []scan.Problem) {
	add := func(apiVersion string, mistakes []review.Mistake) {
		for _, m := range mistakes {
			found = append(found, scan.Problem{
				Reason: m.Reason, Severity: diagnose.Warning, Message: m.Problem + "; " + m.Fix.String(),
				Objects: []inventory.Object{{APIVersion: apiVersion, Kind: m.Object.Kind, Name: m.Object.Name}},
				Advice:  advise.Advice{Problem: m.Problem, Fixes: []review.Fix{m.Fix}},
			})
		}
	}

	for _, n := range state.Objects[*corev1.Namespace](st, state.Namespace) {
		add("v1", review.KeyMistakes(&lineage.Object{GroupKind: state.Namespace, Name: n.Name, Labels: n.Labels, Annotations: n.Annotations}))
	}
	for _, exemption := range st.Policy().Exemptions() {
		add(v1alpha1.GroupVersion.String(), review.ExemptionMistakes(exemption.Name(), exemption.Spec(), time.Now()))
	}
	return found
}
