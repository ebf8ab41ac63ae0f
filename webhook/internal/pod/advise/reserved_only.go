package advise

import (
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// OnReservedNodes explains a decision of the rule for reserved nodes alone. It leaves out the notices about
// the Pod's labels and annotations, which that rule does not read.
func OnReservedNodes(o *Outcome) verdict.Verdict {
	w := newWriter(o)
	v := w.explainRuntimeClass(w.explainFinding())
	v.Facts.ReservedNodesOnly = true
	return v
}
