package compare

import (
	"crypto/sha256"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Stand is what one scan says about a Pod, template or release. audit.Stand documents the fields.
type Stand struct {
	Verdict  review.Kind
	Reason   review.Reason
	Code     int32
	Class    string
	Message  string
	Injected bool
	Release  *lineage.Object

	Pending, Preempts, Unknown  string // about its new Pod
	Outside                     bool
	Reserved, Evicted, Mismatch string // about the running Pod

	Details *Details // may be nil; the Pods of a workload usually share one
}

// Details holds the parts of a Stand that only a comparison needs.
type Details struct {
	workload *inventory.Object
	// failure is the conclusion about the workload, if that is a problem with the scheduling of its Pods.
	failure Regression

	// The advice on the Message, Pending, Preempts and Unknown of the Stand. Each may be nil.
	verdict, pending, preempts, unknown *advise.Advice

	waiting string // for which autoscaler its new Pod would wait
	hints   classHints
	doubted doubtedPod // set with unknown
	absent  bool       // the object is new, or is a release without a class
	// stall is why the rollout of its workload fails. Before a change, it is set only for a stall that Pending omits.
	stall restart.CauseKind
}

// doubtedPod identifies a simulation whose result is unknown. If it is the same before and after a change, the
// change does not affect that result.
type doubtedPod struct {
	specDigest     [sha256.Size]byte
	onChangedNodes bool
	class          string // with hints, it stands in for a spec that only an operator knows
	hints          classHints
}

// absentStand is the result for an object that does not exist, or a release that has no class.
var absentStand = Stand{Verdict: review.NotGoverned, Details: &Details{absent: true}}

func (s *Stand) details() Details {
	if s.Details == nil {
		return Details{}
	}
	return *s.Details
}

func (s *Stand) rank() review.Rank { return review.RankOf(s.Verdict, s.Message) }

// Has reports whether a result holds for the object. Several can hold at once.
func (s *Stand) Has(result diagnose.Result) bool {
	switch result {
	case diagnose.ResultDenied:
		return s.Verdict == review.Denied
	case diagnose.ResultPending:
		return s.Pending != ""
	case diagnose.ResultEvicted:
		return s.Evicted != ""
	case diagnose.ResultPreempts:
		return s.Preempts != ""
	case diagnose.ResultMismatched:
		return s.Mismatch != ""
	case diagnose.ResultUnknown:
		return s.Verdict == review.Unknown || s.Unknown != ""
	case diagnose.ResultTolerated:
		return s.rank() == review.OnlyRecorded || s.rank() == review.WarnedOf
	case diagnose.ResultForeign:
		return s.Reserved != ""
	case diagnose.ResultOutside:
		return s.Outside
	}
	return false
}

// equivalent reports whether two results have the same effect. Reasons are ignored for objects that
// are admitted without a message.
func (s *Stand) equivalent(after *Stand) bool {
	for _, regression := range regressions {
		if s.Has(regression.Result) != after.Has(regression.Result) {
			return false
		}
	}

	was, is := s.details(), after.details()
	sameReason := s.rank() == review.Clean || s.Reason == after.Reason
	sameVerdict := s.rank() == after.rank() && sameReason && s.Injected == after.Injected
	sameClass := !s.ChangesClass(after) && s.changedHints(after) == "" && s.Reserved == after.Reserved
	sameRestart := (was.waiting == "") == (is.waiting == "") && was.doubted == is.doubted
	return sameVerdict && sameClass && sameRestart
}

// ChangesClass reports whether an object gets another class, other than by becoming governed.
func (s *Stand) ChangesClass(after *Stand) bool {
	wasEvaluated := s.Reason != "" || s.details().absent
	return wasEvaluated && after.Reason != "" && s.Class != after.Class
}

// changedHints names the settings outside the contract that change in an object's class.
func (s *Stand) changedHints(after *Stand) string {
	was, is := s.details().hints, after.details().hints
	keepsClass := s.Class != "" && s.Class == after.Class
	if !keepsClass || was == (classHints{}) || is == (classHints{}) {
		return ""
	}
	return was.diff(is)
}
