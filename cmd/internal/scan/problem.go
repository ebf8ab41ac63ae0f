package scan

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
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
	Cause *Cause `json:"cause,omitempty"`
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

// Cause says why a Pod finds no node.
type Cause struct {
	Kind restart.CauseKind `json:"kind"`
	// Term is the taint as key=value:Effect, the Pod's own node constraints, the topology key, the
	// resource or a missing CSI driver, depending on Kind.
	Term string `json:"term,omitempty"`
	// Detail is the explanation of the filter that rejected the most suitable node.
	Detail string `json:"detail,omitempty"`
	// Classes limit the Pod to the nodes that are in all of them or, with Fence, in any of them.
	Classes []string `json:"classes,omitempty"`
	Fence   bool     `json:"fence,omitempty"`
	// Rivals are the workloads that compete for the same nodes. One of them may stay Pending instead.
	Rivals []inventory.Object `json:"rivals,omitempty"`
}

// AdviceOf returns the cause and the fixes of a verdict. It leaves out their patches, which no scan has tried.
func AdviceOf(v *review.Verdict) advise.Advice { return advise.OfVerdict(v) }

// TaintFix returns the fix that reserves the nodes of an exclusive class. Its command predicts the effect of
// tainting those of the given nodes that lack a taint.
func TaintFix(class *affinityclass.Class, nodes []*corev1.Node) review.Fix {
	return advise.TaintFix(class, nodes)
}
