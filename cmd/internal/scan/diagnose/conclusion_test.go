package diagnose

import (
	"errors"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// answer is what a report prints of a Conclusion. It is zero, apart from the outcome, if the workload runs.
type answer struct {
	result   Result
	reason   review.Reason
	severity Severity
	outcome  Outcome
	byPolicy bool
}

func answerOf(c Conclusion) answer {
	if c.Finding == nil {
		return answer{outcome: c.Outcome}
	}
	return answer{c.Finding.Result(), c.Finding.SpecificReason(), c.Severity, c.Outcome, c.Finding.ByPolicy()}
}

func TestRun_Conclusion(t *testing.T) {
	withVerdict := func(kind review.Kind, reason review.Reason) func(*Evidence) {
		return func(in *Evidence) {
			in.Items[0].Effect = &admit.Effect{Governed: true, Verdict: kind, Reason: reason, Message: "the cause"}
		}
	}
	asJob := func(status inventory.ControllerStatus) func(*Evidence) {
		return func(in *Evidence) {
			if !status.ManagedElsewhere { // stage admit gives that no verdict
				withVerdict(review.Denied, review.ContractBroken)(in)
			}
			in.Items[0].TemplateOf = &inventory.Controller{Owner: in.Items[0].Request.Subject(), Status: status}
			in.Items = nil // only the workload is concluded; the checks of a template need its lookups
		}
	}
	pendingNow := func(in *Evidence) {
		in.Items[0].Node = ""
		in.Items[0].Unschedulable = "no node fits"
		in.Workloads[0].Pending = 1
	}
	withoutClass := func(in *Evidence) { in.Items[0].Review.Verdict.Facts.Classes = nil }
	inChange := func(in *Evidence) { in.Cluster.Change = &inventory.Change{} }

	runs := restart.Prediction{Phase: restart.Running}
	full := pending(restart.CauseCapacity, restart.BlamePolicy)
	tainted := pending(restart.CauseTaint, restart.BlamePolicy)
	otherCause := pending(restart.CauseTaint, restart.BlameOther)

	for _, tt := range []struct {
		name    string
		restart restart.Prediction
		change  func(*Evidence)
		want    answer
	}{
		{"shown to run", runs, nil, answer{outcome: OutcomeRuns}},
		{"not examined", restart.Prediction{}, nil, answer{ResultUnknown, ReasonSchedulingUnknown, Note, OutcomeUnknown, false}},
		{"in doubt", restart.Prediction{Doubt: "unread"}, nil, answer{ResultUnknown, ReasonSchedulingUnknown, Warning, OutcomeUnknown, true}},
		{"tainted class", tainted, nil, answer{ResultPending, ReasonPendingInClass, Problem, OutcomePending, true}},
		{"full class", full, nil, answer{ResultMayStayPending, ReasonMayStayPending, Warning, OutcomePending, true}},
		{"full class after a change", full, inChange, answer{ResultMayStayPending, ReasonMayStayPending, Problem, OutcomePending, true}},
		{"Pending without its class too", otherCause, pendingNow, answer{ResultPending, "PendingAnyway", Note, OutcomePending, false}},
		{"no node, and no class", otherCause, withoutClass, answer{ResultPending, "Unschedulable", Note, OutcomePending, false}},
		{"denied", runs, withVerdict(review.Denied, review.ContractBroken), answer{ResultDenied, review.ContractBroken, Warning, OutcomeDenied, true}},
		{"a denial outranks a worse severity", tainted, withVerdict(review.Denied, review.FenceBroken), answer{ResultDenied, review.FenceBroken, Problem, OutcomeDenied, true}},
		{"unknown verdict", runs, withVerdict(review.Unknown, review.BinaryLost), answer{ResultUnknown, review.BinaryLost, Warning, OutcomeUnknown, true}},
		{"unknown verdict, and in doubt", restart.Prediction{Doubt: "unread"}, withVerdict(review.Unknown, review.BinaryLost), answer{ResultUnknown, review.BinaryLost, Warning, OutcomeUnknown, true}},
		{"a mere doubt hides no warning", restart.Prediction{}, withVerdict(review.Warned, review.ContractBroken), answer{ResultTolerated, review.ContractBroken, Warning, OutcomeUnknown, true}},
		{"finished Job", restart.Prediction{}, asJob(inventory.ControllerStatus{Idle: true, Finished: true}), answer{ResultAttention, "WouldBeDenied", Warning, OutcomeRuns, true}},
		{"Job of another controller", restart.Prediction{}, asJob(inventory.ControllerStatus{Idle: true, Finished: true, ManagedElsewhere: true}), answer{ResultUnknown, ReasonSchedulingUnknown, Note, OutcomeUnknown, false}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := newInput(t, tt.restart, "n1")
			if tt.change != nil {
				tt.change(&in)
			}

			got := answerOf(Run(in).Summaries[in.Workloads[0]].Conclusion)
			if got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestPredict_UnreadVolumeIsUnknown(t *testing.T) {
	in := newInput(t, restart.Prediction{Phase: restart.Running}, "n1")
	d := New(in)
	forbidden := errors.New("forbidden")
	d.UnreadVolumes[in.Items[0].Object] = forbidden

	prediction, _ := predictWorkload(d, in.Workloads[0])
	if prediction == nil || prediction.Result() != ResultUnknown || !errors.Is(prediction.Err, forbidden) {
		t.Errorf("got %+v, want an unknown result with the error", prediction)
	}
}
