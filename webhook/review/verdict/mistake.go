package verdict

import (
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// The reasons of a Mistake.
//
//reference:table mistakes
const (
	// KeyUnknown means that a label or annotation is a misspelling of one of our keys. See
	// docs/reference/labels-and-annotations.md.
	//
	// That is an unknown key under `affinity.cozystack.io/`, such as `allowed-class`, or a near miss of that prefix,
	// such as `cozystack.io/class`.
	KeyUnknown Reason = "KeyUnknown"

	// KeyMisplaced means that a known key is on the wrong kind, or is a label in place of an annotation or the
	// reverse.
	KeyMisplaced Reason = "KeyMisplaced"

	// ExemptionUnscoped means that an AffinityExemption of a built-in controller has no `namespaces`, so it
	// covers every user's workloads.
	ExemptionUnscoped Reason = "ExemptionUnscoped"
)

// Mistake is a setting that has no effect, or a wider one than intended. It causes a warning and
// never a denial.
type Mistake struct {
	Reason Reason
	// Object has the mistake. For a Pod's verdict it may be one of the Pod's owners.
	Object  Subject
	Field   string // such as metadata.labels[affinity.cozystack.io/class]
	Problem string // without the name of Object
	Fix     fix.Fix
}

// Warning returns the mistake as an admission warning. It leaves out the cost of the fix, because
// the user is about to correct a manifest.
func (m Mistake) Warning() string {
	return message.Clip(message.Printable(m.Object.Title() + ": " + m.Problem + "; " + m.Fix.Text))
}
