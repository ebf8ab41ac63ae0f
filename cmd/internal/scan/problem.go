package scan

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Problem is a fault that a verdict does not show, such as a Pod that is admitted but cannot be
// scheduled.
type Problem struct {
	Reason  review.Reason      `json:"reason"`
	Message string             `json:"message"` // the fault and its fix
	Objects []inventory.Object `json:"objects"` // the affected objects
	advise.Advice
	// Details lists further causes of the same kind, such as the volumes of other replicas.
	Details []string `json:"details,omitempty"`
	// Workload is the top-level owner of the Objects. It is zero for a finding about a release.
	Workload inventory.Object `json:"workload,omitzero"`
	// PreviousClasses lists the classes that a release had before a class change; "-" means none.
	PreviousClasses []string `json:"previousClasses,omitempty"`
	// Severity depends on the situation, so findings with one reason can differ in it.
	Severity diagnose.Severity `json:"severity,omitempty"`
	// Cause is set for Pods that find no node.
	Cause *restart.Cause `json:"cause,omitempty"`
	// Evaluated is set in the Findings of a workload that come from a verdict. It is the Pod or template
	// that has the verdict.
	Evaluated *ObjectResult `json:"-"`

	conclusion Conclusion
	release    string
	private    bool // the message names objects of another namespace
}

// Conclusion says what this finding alone means for its workload.
func (p *Problem) Conclusion() Conclusion { return p.conclusion }

// Release returns the release that the problem belongs to as namespace/name, or "".
func (p *Problem) Release() string { return p.release }
