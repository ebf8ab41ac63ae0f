package audit

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The reasons of a Problem.
const (
	// VolumeOutsideClass means that no node of the class can reach a bound volume.
	VolumeOutsideClass review.Reason = "VolumeOutsideClass"
	// PendingInClass means that a Pod is Pending because of its class, or would be if it were recreated.
	PendingInClass review.Reason = "PendingInClass"
	// MayStayPending means that a recreated Pod would find its class full, or would be kept Pending by
	// the constraints with which its author satisfies the class, or that the restart which moves a
	// workload into its class would stall for another reason.
	MayStayPending review.Reason = "MayStayPending"
	// PendingAnyway means that a Pod is Pending, and would be without its class either.
	PendingAnyway review.Reason = "PendingAnyway"
	// AwaitingNodePool means that a Pod finds no node, but that a node pool may add one.
	AwaitingNodePool review.Reason = "AwaitingNodePool"
	// PodsDenied means that the server has denied the Pods of a workload whose template passes.
	PodsDenied review.Reason = "PodsDenied"
	// NoNodeInClass means that a recreated Pod would stay Pending, because its class has no usable node.
	NoNodeInClass review.Reason = "NoNodeInClass"
	// ClassChangeRunning means that a release is being upgraded to a new class. It needs only time.
	ClassChangeRunning review.Reason = "ClassChangeRunning"
	// ClassChangeStuck means that the upgrade to a new class failed, was rolled back or is suspended.
	ClassChangeStuck review.Reason = "ClassChangeStuck"
	// SchemaClosed means that a chart's values schema rejects the values that carry a release's class.
	SchemaClosed review.Reason = "SchemaClosed"
	// JobBlocked means that a Job's Pods are denied, and that its template cannot be changed.
	JobBlocked review.Reason = "JobBlocked"
	// ClassIgnored means that a class annotation or label has no effect.
	ClassIgnored review.Reason = "ClassIgnored"
	// NoPodInRelease means that a release has a class, but no Pod leads to the release.
	NoPodInRelease review.Reason = "NoPodInRelease"
	// HookWithoutRelease means that a Helm hook has no Flux label, so its release's class does not apply.
	HookWithoutRelease review.Reason = "HookWithoutRelease"
	// ForeignPod means that a Pod runs on a node of an exclusive class that its namespace may not use.
	ForeignPod review.Reason = "ForeignPod"
	// SchedulingUnknown means that it could not be determined whether a new Pod would be scheduled.
	SchedulingUnknown review.Reason = "SchedulingUnknown"
	// WouldPreempt means that the scheduler would evict other Pods so that a new one fits.
	WouldPreempt review.Reason = "WouldPreempt"
	// PodsMissing means that a controller cannot create its Pods, for another reason than their class.
	PodsMissing review.Reason = "PodsMissing"
	// NotSpread means that running Pods are not spread as their class asks, and that a restart would spread them.
	NotSpread review.Reason = "NotSpread"
	// BlocksRecovery means that deny mode makes a workload depend on the server, which may itself need that
	// workload in order to start.
	BlocksRecovery review.Reason = "BlocksRecovery"
	// TemplateOutdated means that a class was edited after it was injected into the template of a DaemonSet.
	TemplateOutdated review.Reason = "TemplateOutdated"
	// ConstraintNotInTemplate means that a result depends on a constraint that another admission plugin adds to Pods.
	ConstraintNotInTemplate review.Reason = "ConstraintNotInTemplate"
	// RejectedByAdmission means that another admission plugin rejects a Pod once it has the constraints of its class.
	RejectedByAdmission review.Reason = "RejectedByAdmission"
	// NamespaceAnnotation means that the Namespace annotation of an optional admission plugin had no effect on a dry run.
	NamespaceAnnotation review.Reason = "NamespaceAnnotation"
)

// The reasons of the findings that come from verdicts. A workload that is blocked has its verdict's reason.
const (
	// WouldBeDenied means that a workload is not blocked now, but would be if it were created again or
	// scaled up.
	WouldBeDenied review.Reason = "WouldBeDenied"
	// Tolerated means that Pods are admitted despite a violation.
	Tolerated review.Reason = "Tolerated"
	// OutsideClass means that an admitted Pod runs on a node outside its class.
	OutsideClass review.Reason = "OutsideClass"
)

// Severity says how much attention a finding needs.
type Severity string

// The severities.
const (
	SeverityNote    Severity = "note"    // the policy is not the cause
	SeverityWarning Severity = "warning" // it works, but may not do what was intended
	SeverityProblem Severity = "problem" // the policy keeps Pods from running
)

// severities is indexed by the severity of package diagnose, so it is in ascending order.
var severities = []Severity{diagnose.Note: SeverityNote, diagnose.Warning: SeverityWarning, diagnose.Problem: SeverityProblem}

// rank is higher for a severity that needs more attention. It is -1 for the empty Severity.
func (s Severity) rank() int { return slices.Index(severities, s) }

// Problem is a fault that a verdict does not show, such as a Pod that is admitted but cannot be
// scheduled.
type Problem struct {
	Reason  review.Reason `json:"reason"`
	Message string        `json:"message"` // the fault and its fix
	Objects []Object      `json:"objects"` // the affected objects
	Advice
	// Details lists further causes of the same kind, such as the volumes of other replicas.
	Details []string `json:"details,omitempty"`
	// Workload is the top-level owner of the Objects. It is zero for a finding about a release.
	Workload Object `json:"workload,omitzero"`
	// PreviousClasses lists the classes that a release had before a class change; "-" means none.
	PreviousClasses []string `json:"previousClasses,omitempty"`
	// Severity depends on the situation, so findings with one reason can differ in it.
	Severity Severity `json:"severity,omitempty"`
	// Cause is set for Pods that find no node.
	Cause *Cause `json:"cause,omitempty"`
	// Standing is set in the Findings of a workload that come from a verdict. It is the Pod or template
	// that has the verdict.
	Standing *Standing `json:"-"`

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
	Kind CauseKind `json:"kind"`
	// Term is the taint as key=value:Effect, the Pod's own node constraints, the topology key or the
	// resource, depending on Kind.
	Term string `json:"term,omitempty"`
	// Detail is the explanation of the filter that rejected the most suitable node.
	Detail string `json:"detail,omitempty"`
	// Classes limit the Pod to the nodes that are in all of them or, with Fence, in any of them.
	Classes []string `json:"classes,omitempty"`
	Fence   bool     `json:"fence,omitempty"`
	// Rivals are the workloads that compete for the same nodes. One of them may stay Pending instead.
	Rivals []Object `json:"rivals,omitempty"`
}

// CauseKind names the filter that rejects the nodes of a class.
type CauseKind string

// The kinds of Cause.
const (
	CauseNoNode       CauseKind = "NoNode"   // the class has no node
	CauseSelector     CauseKind = "Selector" // the Pod's own node constraints exclude the class's nodes
	CauseTaint        CauseKind = "Taint"
	CauseCordon       CauseKind = "Cordon"
	CauseVolume       CauseKind = "Volume"
	CauseSpread       CauseKind = "Spread"
	CauseAntiAffinity CauseKind = "AntiAffinity"
	CauseAffinity     CauseKind = "Affinity"
	CauseCapacity     CauseKind = "Capacity" // a node would fit if its resources were free
	CauseResource     CauseKind = "Resource" // no node has enough of a resource, even when it is empty
	CauseQuota        CauseKind = "Quota"
	CauseRollout      CauseKind = "Rollout" // the new Pods would fit if the old ones were deleted first
	CauseOther        CauseKind = "Other"
)

// Advice is the cause of a problem, and the changes that resolve it. It is zero if there is no problem.
type Advice struct {
	Problem string       `json:"problem,omitempty"`
	Fixes   []review.Fix `json:"fixes,omitempty"` // the best one first
}

// AdviceOf returns the cause and the fixes of a verdict. It leaves out their patches, which no scan has tried.
func AdviceOf(v *review.Verdict) Advice { return Advice(advise.OfVerdict(v)) }

// TaintFix returns the fix that reserves the nodes of an exclusive class. Its command predicts the effect of
// tainting those of the given nodes that lack a taint.
func TaintFix(class *affinityclass.Class, nodes []*corev1.Node) review.Fix {
	return advise.TaintFix(class, nodes)
}
