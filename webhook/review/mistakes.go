package review

import (
	"time"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/mistakes"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// The reasons of a Mistake.
const (
	KeyUnknown        = verdict.KeyUnknown
	KeyMisplaced      = verdict.KeyMisplaced
	ExemptionUnscoped = verdict.ExemptionUnscoped
)

// Mistake is a setting that has no effect, or a wider one than intended. It causes a warning and
// never a denial.
type Mistake = verdict.Mistake

// KeyMistakes returns the labels and annotations under affinity.cozystack.io/ that have no effect on
// an object, each with the nearest valid key. It does not look into Pod templates: their mistakes are
// in the Facts of their verdict.
func KeyMistakes(object *lineage.Object) []Mistake { return mistakes.Keys(object) }

// ExemptionMistakes reports an exemption of a built-in controller that applies in all namespaces.
// That controller creates the Pods of every workload of its kind. ownerKind and podSelector do not
// narrow the exemption, because a workload's author chooses both.
func ExemptionMistakes(name string, spec v1alpha1.AffinityExemptionSpec, now time.Time) []Mistake {
	return mistakes.Exemption(name, spec, now)
}
