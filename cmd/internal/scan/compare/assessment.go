package compare

import (
	"crypto/sha256"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The effect of a change is predicted with two scans, one before and one after it. side.go reduces each scan to one
// Assessment for each object, and change.go compares the two with the methods in this file.

// Assessment is what one scan concludes about a Pod, template or release.
type Assessment struct {
	Verdict review.Kind   `json:"verdict"`
	Reason  review.Reason `json:"reason,omitempty"` // empty if the namespace is not governed
	Code    int32         `json:"code"`
	Class   string        `json:"class"`
	Outside bool          `json:"outside"` // the Pod runs on a node outside its class or, in a predicted change, can start on one
	Message string        `json:"message,omitempty"`
	// Injected is true if injection adds the class to a new Pod.
	Injected bool `json:"injected,omitempty"`
	// Prefers is the default class that a new Pod only prefers. It is set only for a predicted change.
	Prefers string `json:"prefers,omitempty"`
	// Pending explains why a new Pod would not be scheduled, or why a quota or another built-in admission plugin would
	// reject it. It is set only for a predicted change.
	Pending string `json:"pending,omitempty"`
	// Preempts names the Pods that the scheduler would evict for a new Pod, and Unknown explains why it could
	// not be determined whether a new Pod would be scheduled. Both are set only for a predicted change.
	Preempts string `json:"preempts,omitempty"`
	Unknown  string `json:"unknown,omitempty"`
	// Capacity explains why a new Pod may lack room. It is set only for a predicted change.
	Capacity string `json:"capacity,omitempty"`
	// Reserved names the class on whose reserved node the Pod runs without being allowed to. It is
	// set only for a predicted change.
	Reserved string `json:"reserved,omitempty"`
	// Evicted explains why a change of its node removes a running Pod. Mismatch explains that the node's labels no
	// longer match the Pod's node constraints. Both are set only after a predicted change.
	Evicted  string `json:"evicted,omitempty"`
	Mismatch string `json:"mismatch,omitempty"`
	// Stale explains that a Pod without a node can be scheduled on nodes that it may not use. It is set only for a
	// predicted change.
	Stale string `json:"stale,omitempty"`

	Release *lineage.Object `json:"-"` // the release that the object belongs to, or nil
	Details *Details        `json:"-"` // set only for a predicted change; the Pods of a workload usually share one
}

// Details holds the parts of an Assessment that only a comparison needs.
type Details struct {
	daemonNodes  *admit.DaemonNodes // nil unless the object stands for Pods of a DaemonSet
	lostNode     *lostNode          // nil unless that DaemonSet gives up a node
	reservations *advise.Advice     // nil unless daemonNodes has reservations that await their nodes

	workload *inventory.Object
	// failure is the conclusion about the workload, if that is a problem with the scheduling of its Pods.
	failure Regression
	// reachesReserved is true if the Stale of the Assessment is about reserved nodes.
	reachesReserved bool
	// reachesOutside is true if the Pod has no node yet, and can get one outside its class.
	reachesOutside bool

	// The advice on the Message, Preempts and Unknown of the Assessment, and on a stale Pod. Each may be nil.
	verdict, preempts, unknown, stale *advise.Advice

	// What the verdict does not show; see conflicts.go. Each is a message, or empty.
	hiddenViolation, runtimeConflict string
	// nodeIsDeleted is true for a Pod that its controller has to replace on another node.
	nodeIsDeleted bool
	// goesWithNodes is true for the template of a DaemonSet whose nodes are all deleted.
	goesWithNodes bool

	// Where its new Pod may run (reach.go), and whether there is room for it today (room.go).
	reach       diagnose.Reach // of its workload
	classNodes  classNodes
	pending     *obstacle    // nil unless the Assessment has Pending
	roomWarning *roomWarning // nil unless the Assessment has Capacity

	fields  classFields // the selectors, tolerations, preferred nodes and topology spread of its classes
	doubted doubtedPod  // set only together with the field unknown
	absent  bool        // the object is new, or is a release without a class
	idle    bool        // it is the template of a workload that wants no Pods
	// getsNewPods is true if the change gives its workload another template or more replicas, or resumes its rollout.
	getsNewPods bool
	// rolloutStall is why the rollout of its workload fails, and is set only for a change of Nodes. The scan before the change
	// simulates that rollout only to set this field, so it does not report the failure as Pending. If both scans have
	// the same stall, changesByCreator does not blame the change.
	rolloutStall restart.CauseKind
	// rivalsMayStay is true if the restart of its workload fails only because of Pods that may never be replaced.
	rivalsMayStay bool
}

// obstacle explains why a new Pod would stay Pending.
type obstacle struct {
	advise.Advice
	cause      *restart.Cause
	isShortage bool // the Pod would fit on empty nodes
	volumes    volumeAccess
}

// doubtedPod identifies a simulation whose result is unknown. If it is the same before and after a change, the
// change does not affect that result.
type doubtedPod struct {
	specDigest     [sha256.Size]byte
	onChangedNodes bool

	// class and fields together replace specDigest if no new Pod can be built, for example because a Kubernetes
	// operator builds the Pods from a custom resource.
	class  string
	fields classFields

	driverGap restart.DriverGap // replaces all other fields if the change adds it
}

// absentAssessment is the result for an object that does not exist, or a release that has no class.
var absentAssessment = Assessment{Verdict: review.NotGoverned, Details: &Details{absent: true}}

func (a *Assessment) details() Details {
	if a.Details == nil {
		return Details{}
	}
	return *a.Details
}

// doubt is an unknown result that only a comparison of both sides shows.
type doubt struct {
	advise.Advice
	about doubtedPod
}

// withDoubt returns the Assessment with a doubt, which may be nil. It copies the Details, which several Assessments share.
func (a Assessment) withDoubt(d *doubt) Assessment {
	if d != nil {
		details := a.details()
		details.unknown, details.doubted = &d.Advice, d.about
		a.Details, a.Unknown = &details, d.Problem
	}
	return a
}

// withLostNode returns the Assessment with a node that its DaemonSet gives up, which may be nil.
func (a Assessment) withLostNode(lost *lostNode) Assessment {
	if lost != nil {
		details := a.details()
		details.lostNode = lost
		a.Details, a.Mismatch = &details, lost.String()
	}
	return a
}

// setObstacle replaces the obstacle and the warning of a new Pod with an obstacle that only a comparison of both sides
// shows. It copies the Details, as withDoubt does.
func (a *Assessment) setObstacle(pending obstacle) {
	details := a.details()
	details.pending = &pending
	details.roomWarning = nil
	a.Details = &details
	a.describeObstacles(&details)
}

// describeObstacles derives Pending and Capacity, which are the text of a report, from the typed facts in details.
func (a *Assessment) describeObstacles(details *Details) {
	a.Pending, a.Capacity = "", ""
	if details.pending != nil {
		a.Pending = advise.Sentence(details.pending.Advice)
	}
	if details.roomWarning != nil {
		a.Capacity = details.roomWarning.Problem
	}
}

// IsRejected reports whether the Pending of an Assessment is about a Pod that the API server would not create.
func (a *Assessment) IsRejected() bool {
	pending := a.details().pending
	return a.Pending != "" && pending != nil && pending.cause.IsRejection()
}

// DescribeStop returns what a new Pod would do because of Pending, as the words that follow "would".
func (a *Assessment) DescribeStop() string {
	if a.IsRejected() {
		return "be rejected"
	}
	return "stay Pending"
}

func (a *Assessment) rank() review.Rank { return review.RankOf(a.Verdict, a.Message) }

// Has reports whether a result holds for the object. Several can hold at once.
func (a *Assessment) Has(result diagnose.Result) bool {
	switch result {
	case diagnose.ResultDenied:
		return a.Verdict == review.Denied
	case diagnose.ResultPending:
		return a.Pending != ""
	case diagnose.ResultEvicted:
		return a.Evicted != ""
	case diagnose.ResultPreempts:
		return a.Preempts != ""
	case diagnose.ResultMismatched:
		return a.Mismatch != ""
	case diagnose.ResultStale:
		return a.Stale != ""
	case diagnose.ResultUnknown:
		return a.Verdict == review.Unknown || a.Unknown != ""
	case diagnose.ResultTolerated: // a violation that is admitted, with or without a warning
		return a.rank() == review.RankAudited || a.rank() == review.RankWarned
	case diagnose.ResultCapacity:
		return a.Capacity != ""
	case diagnose.ResultForeign: // the Pod runs on a reserved node that it may not use
		return a.Reserved != ""
	case diagnose.ResultOutside:
		return a.Outside
	}
	return false
}

// equivalent reports whether two results have the same effect. Reasons are ignored for objects that
// are admitted without a message.
func (a *Assessment) equivalent(after *Assessment) bool {
	for _, regression := range regressions {
		if a.Has(regression.Result) != after.Has(regression.Result) {
			return false
		}
	}

	was, is := a.details(), after.details()
	sameReason := a.rank() == review.RankClean || a.Reason == after.Reason
	sameVerdict := a.rank() == after.rank() && sameReason && a.Injected == after.Injected && a.Prefers == after.Prefers
	sameClass := !a.ChangesClass(after) && a.changedFields(after) == "" && a.Reserved == after.Reserved
	sameRestart := was.doubted == is.doubted && was.nodeIsDeleted == is.nodeIsDeleted && was.goesWithNodes == is.goesWithNodes
	return sameVerdict && sameClass && sameRestart
}

// ChangesClass reports whether an object gets another class. A new object with a class counts as a change. An existing
// object counts only if the webhook evaluates it both before and after the change, so it does not count if its
// namespace only becomes governed.
func (a *Assessment) ChangesClass(after *Assessment) bool {
	// The Reason is empty if the webhook is not called for the object.
	wasEvaluated := a.Reason != ""
	isEvaluated := after.Reason != ""
	wasAbsent := a.details().absent
	return (wasEvaluated || wasAbsent) && isEvaluated && a.Class != after.Class
}

// changedFields names the classFields that change in an object's class, or returns "".
func (a *Assessment) changedFields(after *Assessment) string {
	was, is := a.details().fields, after.details().fields
	keepsClass := a.Class != "" && a.Class == after.Class
	bothHaveFields := was != classFields{} && is != classFields{}
	if !keepsClass || !bothHaveFields {
		return ""
	}
	return was.diff(is)
}
