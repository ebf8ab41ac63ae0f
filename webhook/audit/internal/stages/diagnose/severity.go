package diagnose

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Severity says how much attention a finding needs.
type Severity int

// The severities, in ascending order.
const (
	Note    Severity = iota // the policy is not known to be the cause
	Warning                 // it works, but may not do what was intended
	Problem                 // the policy keeps Pods from running
)

// Kind identifies the situation that a finding describes. Several kinds can share a reason.
type Kind int

// The kinds. Each has a row in rules, and its text in package advise. In the comments below, "it" is the
// workload or Pod that the finding is about.
const (
	// What a verdict shows.
	Blocked           Kind = iota + 1 // a denial keeps a workload from having its Pods
	DeniedLater                       // it would be denied if it were created again or scaled up
	DeniedIfRecreated                 // it is a finished Job, which creates no more Pods
	Tolerated                         // it is admitted despite a violation
	Outside                           // an admitted Pod runs outside its class
	MayBeOutside                      // a running Pod lacks the constraints of its class, and its node was not read

	// What the earlier stages show, if no other finding explains it. These appear only in a Conclusion.
	Unschedulable  // it has a Pending Pod, or its new Pod finds no node
	VerdictUnknown // its verdict could not be determined
	Unverified     // nothing shows that its new Pod would run

	// A new Pod finds no node.
	VolumeUnreachable      // its class has no node that can mount one of its volumes
	VolumeOutside          // no finding has this Kind; it names the milder rule that ruleKind may choose for VolumeUnreachable
	NoFit                  // the policy is the cause, and waiting does not help
	ClassFull              // it would fit if other Pods freed their resources
	Queued                 // it runs to completion, and waits for other such Pods to finish
	OwnConstraints         // its author wrote constraints to select the class's nodes, and those cause the failure
	CannotMove             // it must restart to enter its class, but that restart would fail even without the class
	CannotStart            // it is idle, and could not start even without its class
	CannotRestart          // it runs, but its required Pod affinity would leave a new Pod no node
	EmptyClass             // its class has no nodes
	EmptyClassWhileRunning // its class has no nodes, but it still runs on another node

	// A new Pod may lack room. See fit.go.
	AwaitsAutoscaler       // an autoscaler may add a node for it
	AwaitsAutoscalerToMove // no finding has this Kind; ruleKind chooses it for AwaitsAutoscaler if the Pod runs now, or needs a new kind of node
	RoomInDoubt            // the order of events decides
	MayDisplace            // like Displaces, but the other workload may find room
	PreemptsForNow         // its victims may run again

	// A restart is not known to be safe.
	Displaces // it takes the capacity that a workload of another namespace needs
	Preempts  // its victims would not run again
	InDoubt
	InDoubtWhileIdle

	// A Pod is Pending now.
	LacksResource       // it lacks a resource, and would be Pending without its class too; another class may have the resource
	PendingWithoutClass // it would be Pending without its class too, for another reason than a resource

	// A Pod is Pending now, and its replacement would get an injection that gives it a node.
	PendingUntilRecreated
	PendingUntilChange // the scan only assumes that injection, so a Problem would block the change that lets the Pod run

	// A Pod is Pending now, but the scheduler has not rejected it.
	AwaitsVolume // one of its claims has no volume yet

	// A Pod has no node yet, and has older constraints than its replacement would get.
	Stale        // it can reach reserved nodes, or leave the allowed classes of its namespace
	StaleOutside // it can only leave its class

	// Events show that Pods were not created.
	DeniedDespiteTemplate
	DeniedUnknownOwner // an operator's Pods violate their class
	DeniedRecently     // any other denial under an owner without a known template, such as a Service
	DeniedWithoutOwner
	CreateFailed
	CreateFailedEarlier // our webhook was the cause, but the template passes now

	// A class annotation or label has no effect.
	KeyIgnored
	NamespaceExcluded
	NamespaceUngoverned

	// The result depends on another admission plugin.
	NeedsAssumedConstraint   // running Pods got a constraint that it needs, and its template lacks
	NeedsAddedConstraint     // it needs such a constraint, and a dry run confirms that a plugin adds it
	LimitedByAddedConstraint // it finds no node, and such a constraint may be the cause
	ConflictsWithInjection   // such a constraint contradicts a class that is about to be injected
	RejectedByPlugin
	AnnotationInactive

	// Other faults of a workload.
	OnReservedNode
	JobDenied
	HookUnlabelled
	Skewed
	SingleDomain
	NodeAgentInDeny
	CertManagerInDeny
	TemplateOutdated
	QueuedByKueue

	// Faults of a release.
	ReleaseKeyMistake
	ReleaseUngoverned
	ClassChanging
	ClassChangeStuck
	SchemaClosed
	ReleaseUnreached
)

// rules is the only place that gives a finding its result, reason and severity. Package audit documents the reasons.
// Two rows have an empty reason, which classify fills in from the finding.
//
// Each row has two severities. The column inChange replaces the column severity when new Pods are about to be created:
//   - in an adoption or another change of the policy, after which the user restarts the workload
//   - for an object from a file
var rules = map[Kind]struct {
	result             Result
	reason             review.Reason
	severity, inChange Severity
}{
	Blocked:           {ResultDenied, "", Problem, Problem},
	DeniedLater:       {ResultDenied, "WouldBeDenied", Warning, Problem},
	DeniedIfRecreated: {ResultAttention, "WouldBeDenied", Warning, Warning},
	Tolerated:         {ResultTolerated, "Tolerated", Warning, Warning},
	Outside:           {ResultOutside, "OutsideClass", Warning, Warning},
	MayBeOutside:      {ResultAttention, "OutsideClass", Warning, Warning},

	Unschedulable:  {ResultPending, corev1.PodReasonUnschedulable, Note, Note},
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

	LacksResource:         {ResultPending, "PendingAnyway", Note, Note},
	PendingWithoutClass:   {ResultPending, "PendingAnyway", Note, Note},
	PendingUntilChange:    {ResultPending, "PendingAnyway", Note, Note},
	PendingUntilRecreated: {ResultPending, ReasonPendingInClass, Problem, Problem},
	AwaitsVolume:          {ResultUnknown, ReasonSchedulingUnknown, Note, Note}, // the volume may be only seconds away

	Stale:        {ResultStale, "StaleConstraints", Warning, Warning},
	StaleOutside: {ResultOutside, "OutsideClass", Warning, Warning},

	DeniedDespiteTemplate: {ResultDenied, ReasonPodsDenied, Problem, Problem},
	DeniedUnknownOwner:    {ResultUnknown, ReasonPodsDenied, Warning, Warning}, // it may have been fixed since
	DeniedRecently:        {ResultAttention, ReasonPodsDenied, Note, Note},
	DeniedWithoutOwner:    {ResultAttention, ReasonPodsDenied, Note, Note}, // nothing shows whether the Pod is still wanted
	CreateFailed:          {ResultUnknown, "PodsMissing", Warning, Warning},
	CreateFailedEarlier:   {ResultUnknown, "PodsMissing", Warning, Warning},

	KeyIgnored:          {ResultAttention, "ClassIgnored", Warning, Warning},
	NamespaceExcluded:   {ResultAttention, "ClassIgnored", Warning, Warning},
	NamespaceUngoverned: {ResultAttention, "ClassIgnored", Warning, Warning},

	NeedsAssumedConstraint:   {ResultUnknown, "ConstraintNotInTemplate", Warning, Problem},
	NeedsAddedConstraint:     {ResultAttention, "ConstraintNotInTemplate", Note, Warning},
	LimitedByAddedConstraint: {ResultAttention, "ConstraintNotInTemplate", Warning, Warning},
	ConflictsWithInjection:   {ResultUnknown, "ConstraintNotInTemplate", Warning, Problem},
	RejectedByPlugin:         {ResultDenied, "RejectedByAdmission", Problem, Problem},
	AnnotationInactive:       {ResultAttention, "NamespaceAnnotation", Note, Note},

	OnReservedNode:    {ResultForeign, ReasonForeignPod, Warning, Warning},
	JobDenied:         {ResultDenied, "JobBlocked", Problem, Problem},
	HookUnlabelled:    {ResultAttention, "HookWithoutRelease", Warning, Warning},
	Skewed:            {ResultAttention, "NotSpread", Warning, Warning},
	SingleDomain:      {ResultAttention, "NotSpread", Warning, Warning},
	NodeAgentInDeny:   {ResultAttention, "BlocksRecovery", Warning, Warning},
	CertManagerInDeny: {ResultAttention, "BlocksRecovery", Warning, Warning},
	TemplateOutdated:  {ResultAttention, "TemplateOutdated", Warning, Warning},
	QueuedByKueue:     {ResultAttention, ReasonKueueFlavor, Problem, Problem},

	ReleaseKeyMistake: {ResultAttention, "", Warning, Warning},
	ReleaseUngoverned: {ResultAttention, "ClassIgnored", Warning, Warning},
	ClassChanging:     {ResultAttention, "ClassChangeRunning", Warning, Warning},
	ClassChangeStuck:  {ResultAttention, "ClassChangeStuck", Problem, Problem},
	SchemaClosed:      {ResultAttention, "SchemaClosed", Problem, Problem},
	ReleaseUnreached:  {ResultAttention, "NoPodInRelease", Warning, Warning},
}

// The reasons that other findings or advice depend on.
const (
	ReasonVolumeOutsideClass review.Reason = "VolumeOutsideClass"
	ReasonPendingInClass     review.Reason = "PendingInClass"
	ReasonMayStayPending     review.Reason = "MayStayPending"
	ReasonNoNodeInClass      review.Reason = "NoNodeInClass"
	ReasonWouldPreempt       review.Reason = "WouldPreempt"
	ReasonSchedulingUnknown  review.Reason = "SchedulingUnknown"
	ReasonMayLackRoom        review.Reason = "MayLackRoom"
	ReasonAwaitingNodePool   review.Reason = "AwaitingNodePool"
	ReasonPodsDenied         review.Reason = "PodsDenied"
	ReasonForeignPod         review.Reason = "ForeignPod"

	// ReasonKueueFlavor means that a workload that Kueue admitted is denied or Pending because of its node
	// constraints, which include those of its flavor. `status` and `why` report it.
	//
	// Fix: Put the class's `nodeSelector` in each Pod template, or use a queue whose flavors are inside the
	// class. See docs/guides/integrations.md#kueue.
	//
	//reference:table affinityctl
	ReasonKueueFlavor review.Reason = "KueueFlavor"
)

// ruleKind returns the Kind whose rule applies to a fact. A volume that the class cannot reach gets a milder rule
// if the new Pod is admitted outside the class, because it can then still mount the volume.
func (f *Fact) ruleKind() Kind {
	if f.Kind == VolumeUnreachable && staysOutside(f.Item, f.Restart) {
		return VolumeOutside
	}
	if f.Kind == AwaitsAutoscaler && (f.Growth.NewKind || f.Item != nil && f.Item.Node != "") {
		return AwaitsAutoscalerToMove
	}
	return f.Kind
}

// classify returns the reason and the severity of a fact.
func classify(f *Fact, scenario *inventory.Scenario) (review.Reason, Severity) {
	rule := rules[f.ruleKind()]
	reason := rule.reason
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
func (f *Finding) Result() Result { return rules[f.ruleKind()].result }

// ByPolicy reports whether the policy is a cause of the finding.
func (f *Finding) ByPolicy() bool {
	switch f.Kind {
	case CannotMove, CannotStart, CannotRestart, CreateFailed:
		return false // these rank above Note because they need attention, but they also happen without a class
	}
	return f.Severity > Note
}

// IsObserved reports whether the finding is about a Pod that is Pending now.
func (f *Finding) IsObserved() bool {
	return f.Result() == ResultPending && f.Item != nil && f.Item.IsUnschedulable()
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
	if f.Result().outcome() != OutcomePending {
		return 0
	}

	for _, object := range f.Objects {
		if object.Kind == state.Pod.Kind {
			count++
		}
	}
	return count
}
