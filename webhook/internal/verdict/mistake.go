package verdict

import (
	"cmp"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// The reasons of a Mistake.
const (
	KeyUnknown        Reason = "KeyUnknown"        // a label or annotation under affinity.cozystack.io/ that nothing reads
	KeyMisplaced      Reason = "KeyMisplaced"      // a known key on the wrong kind, or a label in place of an annotation or the reverse
	ExemptionUnscoped Reason = "ExemptionUnscoped" // an exemption of a built-in controller in all namespaces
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
	// Edit is the text of Fix without its cost and its place in Git, if the two can differ.
	Edit string `json:"-"`
}

// Warning returns the mistake as an admission warning. It leaves out the cost of the fix, because
// the user is about to correct a manifest.
func (m Mistake) Warning() string {
	return message.Clip(message.Printable(Title(m.Object) + ": " + m.Problem + "; " + cmp.Or(m.Edit, m.Fix.Text)))
}
