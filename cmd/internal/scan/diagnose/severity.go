package diagnose

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Severity says how much attention a finding needs.
type Severity string

// The severities.
const (
	Note    Severity = "note"    // the policy is not known to be the cause
	Warning Severity = "warning" // it works, but may not do what was intended
	Problem Severity = "problem" // the policy keeps Pods from running
)

var severitiesWorstFirst = []Severity{Problem, Warning, Note, ""}

// CompareSeverities sorts the Severity that needs more attention first. The empty Severity is last.
func CompareSeverities(a, b Severity) int {
	return cmp.Compare(slices.Index(severitiesWorstFirst, a), slices.Index(severitiesWorstFirst, b))
}

func worseSeverity(a, b Severity) Severity {
	return slices.MinFunc([]Severity{a, b}, CompareSeverities)
}

// rules is the only place that gives a finding its result, reason and severity. reasons.go documents the reasons.
// Two rows have an empty reason, which classify fills in from the finding.
//
// Each row has two severities. The column inChange replaces the column severity when new Pods are about to be created:
//   - in a change of the policy, such as moving a namespace to deny mode, after which the user restarts the workload
//   - for an object from a file
var rules = map[Kind]struct {
	result             Result
	reason             review.Reason
	severity, inChange Severity
}{
	Blocked:           {ResultDenied, "", Problem, Problem},
	DeniedLater:       {ResultDenied, ReasonWouldBeDenied, Warning, Problem},
	DeniedIfRecreated: {ResultAttention, ReasonWouldBeDenied, Warning, Warning},
	RestoreWaits:      {ResultPending, review.RestoreWaits, Problem, Problem},
	Tolerated:         {ResultTolerated, ReasonTolerated, Warning, Warning},
	Outside:           {ResultOutside, ReasonOutsideClass, Warning, Warning},
	MayBeOutside:      {ResultAttention, ReasonOutsideClass, Warning, Warning},

	Unschedulable:  {ResultPending, corev1.PodReasonUnschedulable, Note, Note},
	Rejected:       {ResultDenied, ReasonRejectedByAdmission, Note, Note},
	VerdictUnknown: {ResultUnknown, inventory.ReasonUnread, Warning, Problem},
	Unverified:     {ResultUnknown, ReasonSchedulingUnknown, Note, Note},

	VolumeUnreachable:      {ResultPending, ReasonVolumeOutsideClass, Problem, Problem},
	VolumeOutside:          {ResultAttention, ReasonVolumeOutsideClass, Warning, Warning},
	NoFit:                  {ResultPending, ReasonPendingInClass, Problem, Problem},
	ClassFull:              {ResultMayStayPending, ReasonMayStayPending, Warning, Problem},
	Queued:                 {ResultMayStayPending, ReasonMayStayPending, Warning, Warning},
	OwnConstraints:         {ResultMayStayPending, ReasonMayStayPending, Warning, Warning},
	CannotMove:             {ResultMayStayPending, ReasonMayStayPending, Warning, Problem},
	CannotStart:            {ResultMayStayPending, ReasonMayStayPending, Warning, Problem},
	CannotRestart:          {ResultMayStayPending, ReasonMayStayPending, Warning, Warning},
	NextRolloutStalls:      {ResultMayStayPending, ReasonMayStayPending, Warning, Warning},
	EmptyClass:             {ResultPending, ReasonNoNodeInClass, Warning, Problem}, // an autoscaler that we cannot see may add a node
	EmptyClassWhileRunning: {ResultPending, ReasonNoNodeInClass, Problem, Problem},

	AwaitsAutoscaler:       {ResultCapacity, ReasonAwaitingNodePool, Note, Warning}, // normal for a pool that scales to zero
	AwaitsAutoscalerToMove: {ResultCapacity, ReasonAwaitingNodePool, Warning, Warning},
	RoomInDoubt:            {ResultCapacity, ReasonMayLackRoom, Warning, Warning},
	MayDisplace:            {ResultCapacity, ReasonMayLackRoom, Warning, Warning},
	PreemptsForNow:         {ResultCapacity, ReasonWouldPreempt, Warning, Warning},

	Displaces:        {ResultMayStayPending, ReasonMayStayPending, Problem, Problem},
	Preempts:         {ResultPreempts, ReasonWouldPreempt, Warning, Problem},
	InDoubt:          {ResultUnknown, ReasonSchedulingUnknown, Warning, Problem},
	InDoubtWhileIdle: {ResultUnknown, ReasonSchedulingUnknown, Note, Problem},

	RolloutStalled:        {ResultPending, ReasonPendingAnyway, Note, Note},
	LacksResource:         {ResultPending, ReasonPendingAnyway, Note, Note},
	PendingWithoutClass:   {ResultPending, ReasonPendingAnyway, Note, Note},
	PendingUntilChange:    {ResultPending, ReasonPendingAnyway, Note, Note},
	PendingUntilRecreated: {ResultPending, ReasonPendingInClass, Problem, Problem},
	DriverMissing:         {ResultPending, ReasonDriverMissing, Problem, Problem},
	AwaitsVolume:          {ResultUnknown, ReasonSchedulingUnknown, Note, Note}, // the volume may be only seconds away

	Stale:        {ResultStale, ReasonStaleConstraints, Warning, Warning},
	StaleOutside: {ResultOutside, ReasonOutsideClass, Warning, Warning},

	DeniedDespiteTemplate: {ResultDenied, ReasonPodsDenied, Problem, Problem},
	DeniedUnknownOwner:    {ResultUnknown, ReasonPodsDenied, Warning, Warning}, // it may have been fixed since
	DeniedRecently:        {ResultAttention, ReasonPodsDenied, Note, Note},
	DeniedWithoutOwner:    {ResultAttention, ReasonPodsDenied, Note, Note}, // nothing shows whether the Pod is still wanted
	CreateFailed:          {ResultUnknown, ReasonPodsMissing, Warning, Warning},
	CreateFailedEarlier:   {ResultUnknown, ReasonPodsMissing, Warning, Warning},

	KeyIgnored:          {ResultAttention, ReasonClassIgnored, Warning, Warning},
	NamespaceExcluded:   {ResultAttention, ReasonClassIgnored, Warning, Warning},
	NamespaceUngoverned: {ResultAttention, ReasonClassIgnored, Warning, Warning},

	NeedsAssumedConstraint:   {ResultUnknown, ReasonConstraintNotInTemplate, Warning, Problem},
	NeedsAddedConstraint:     {ResultAttention, ReasonConstraintNotInTemplate, Note, Warning},
	LimitedByAddedConstraint: {ResultAttention, ReasonConstraintNotInTemplate, Warning, Warning},
	ConflictsWithInjection:   {ResultUnknown, ReasonConstraintNotInTemplate, Warning, Problem},
	RejectedByPlugin:         {ResultDenied, ReasonRejectedByAdmission, Problem, Problem},
	AnnotationInactive:       {ResultAttention, ReasonNamespaceAnnotation, Note, Note},

	OnReservedNode:    {ResultForeign, ReasonForeignPod, Warning, Warning},
	JobDenied:         {ResultDenied, ReasonJobBlocked, Problem, Problem},
	HookUnlabelled:    {ResultAttention, ReasonHookWithoutRelease, Warning, Warning},
	Skewed:            {ResultAttention, ReasonNotSpread, Warning, Warning},
	SingleDomain:      {ResultAttention, ReasonNotSpread, Warning, Warning},
	NodeAgentInDeny:   {ResultAttention, ReasonBlocksRecovery, Warning, Warning},
	CertManagerInDeny: {ResultAttention, ReasonBlocksRecovery, Warning, Warning},
	TemplateOutdated:  {ResultAttention, ReasonTemplateOutdated, Warning, Warning},
	NoDaemonNodes:     {ResultAttention, ReasonNoDaemonNodes, Warning, Note},
	QueuedByKueue:     {ResultAttention, ReasonKueueFlavor, Problem, Problem},

	ReleaseKeyMistake: {ResultAttention, "", Warning, Warning},
	ReleaseUngoverned: {ResultAttention, ReasonClassIgnored, Warning, Warning},
	ClassChanging:     {ResultAttention, ReasonClassChangeRunning, Warning, Warning},
	ClassChangeStuck:  {ResultAttention, ReasonClassChangeStuck, Problem, Problem},
	SchemaClosed:      {ResultAttention, ReasonSchemaClosed, Problem, Problem},
	ReleaseUnreached:  {ResultAttention, ReasonNoPodInRelease, Warning, Warning},
}

// ruleKind returns the Kind whose rule applies to a fact. A volume that the class cannot reach gets a milder rule
// if the new Pod is admitted outside the class, because it can then still mount the volume. Waiting for an autoscaler
// gets a stricter rule if the Pod runs now, or needs a node unlike those that its class has.
func (f *Fact) ruleKind() Kind {
	if f.Kind == VolumeUnreachable && staysOutside(f.Item, f.Restart) {
		return VolumeOutside
	}
	if f.Kind == AwaitsAutoscaler && (f.Growth.NewKind || f.Item != nil && f.Item.IsScheduled()) {
		return AwaitsAutoscalerToMove
	}
	return f.Kind
}

// IsRejection reports whether the simulation fails because the API server would not create the new Pod. Such a fact keeps
// the severity of its Kind, but has the result and the reason of Rejected. A Pod that is Pending now is still Pending.
func (f *Fact) IsRejection() bool {
	return f.Kind == Rejected || f.Cause.IsRejection() && !f.Observed
}

// classify returns the reason and the severity of a fact.
func classify(f *Fact, scenario *inventory.Scenario) (review.Reason, Severity) {
	rule := rules[f.ruleKind()]
	reason := rule.reason
	if f.IsRejection() {
		reason = Rejected.Reason()
	}
	switch f.Kind {
	case Blocked:
		reason = f.Item.Reason // that of the verdict
	case ReleaseKeyMistake:
		reason = f.Mistake.Reason
	}

	isFromFile := scenario.Manifest != nil && scenario.Manifest.Unsaved
	if scenario.IsProposal() || isFromFile {
		return reason, rule.inChange
	}
	return reason, rule.severity
}

// Reason returns the reason of a Kind whose rule has one.
func (k Kind) Reason() review.Reason { return rules[k].reason }

// Result says what the finding means for the Pods of its workload.
func (f *Finding) Result() Result {
	if f.IsRejection() {
		return rules[Rejected].result
	}
	return rules[f.ruleKind()].result
}

// ByPolicy reports whether the policy is a cause of the finding.
func (f *Finding) ByPolicy() bool {
	switch f.Kind {
	case CannotMove, CannotStart, CannotRestart, NextRolloutStalls, CreateFailed, NoDaemonNodes:
		return false // these rank above Note because they need attention, but they also happen without a class
	case DriverMissing:
		return f.Limit.HasClasses()
	}
	return f.Severity != Note
}

// IsObserved reports whether the finding is about a Pod that is Pending now.
func (f *Finding) IsObserved() bool {
	return f.Result() == ResultPending && f.Item != nil && (f.Item.IsUnschedulable() || f.Kind == DriverMissing || f.Kind == RestoreWaits && f.Item.Gated)
}

// SpecificReason returns the reason of the verdict that the finding is about, or else its own Reason.
func (f *Finding) SpecificReason() review.Reason {
	switch f.Kind {
	case DeniedLater, Tolerated, VerdictUnknown:
		return cmp.Or(f.Item.Reason, f.Reason)
	}
	return f.Reason
}

// PendingPods returns the number of existing Pods that find no node, or whose replacements would find none.
func (f *Finding) PendingPods() (count int) {
	if !f.Result().isPending() {
		return 0
	}

	for _, object := range f.Objects {
		if object.Kind == state.Pod.Kind {
			count++
		}
	}
	return count
}
