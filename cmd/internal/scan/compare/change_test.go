package compare

import (
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

var (
	allowed  = Assessment{Verdict: review.Allowed, Reason: review.ContractKept}
	recorded = Assessment{Verdict: review.Allowed, Reason: review.ContractBroken, Message: "violates"}
	warned   = Assessment{Verdict: review.Warned, Reason: review.ContractBroken, Message: "violates"}
	denied   = Assessment{Verdict: review.Denied, Reason: review.ContractBroken, Message: "violates"}
	pending  = Assessment{Verdict: review.Allowed, Reason: review.ContractKept, Pending: "no node fits"}
)

func withDetails(s Assessment, details Details) Assessment {
	s.Details = &details
	return s
}

func doubted(class string) Assessment {
	return Assessment{Verdict: review.Allowed, Unknown: "unread", Details: &Details{doubted: doubtedPod{class: class}}}
}

func TestChange_Regressions(t *testing.T) {
	fullClass := Details{failure: Regression{Result: diagnose.ResultMayStayPending, Severity: diagnose.Problem}}
	stalls := Details{rolloutStall: restart.CauseRollout}
	atRisk := withDetails(pending, Details{rivalsMayStay: true})

	awaits := func(reach diagnose.Reach, class, selector string) Assessment {
		details := &Details{reach: reach, fields: classFields{selector: selector}, roomWarning: &roomWarning{kind: diagnose.AwaitsAutoscaler}}
		return Assessment{Verdict: review.Allowed, Reason: review.ContractKept, Class: class, Capacity: "waits", Details: details}
	}

	type results []diagnose.Result
	for _, tt := range []struct {
		name          string
		before, after Assessment
		listed        bool
		want          results
	}{
		{"no difference", allowed, allowed, false, nil},
		{"denied", allowed, denied, true, results{diagnose.ResultDenied}},
		{"denied before too", denied, denied, false, nil},
		{"a new object is denied", absentAssessment, denied, true, results{diagnose.ResultDenied}},
		{"from deny to warn", denied, warned, true, nil},
		{"from audit to warn", recorded, warned, true, results{diagnose.ResultTolerated}},
		{"Pending", allowed, pending, true, results{diagnose.ResultPending}},
		{"no longer Pending", pending, allowed, true, nil},
		{"the scan after the change names the failure", allowed, withDetails(pending, fullClass), true, results{diagnose.ResultMayStayPending}},
		{"Pending, and before only if other Pods move", atRisk, pending, true, results{diagnose.ResultPending}},
		{"unknown, and Pending before only if other Pods move", atRisk, doubted("a"), true, results{diagnose.ResultUnknown}},
		{"Pending only if other Pods move, as before", atRisk, atRisk, false, nil},
		{"its rollout stalls before too", withDetails(allowed, stalls), withDetails(pending, stalls), false, nil},
		{"it had no room, and loses its nodes", pending, withDetails(pending, Details{reach: diagnose.NoNodes}), true, results{diagnose.ResultPending}},
		{"it had no room, and now needs a NodePool", pending, awaits(diagnose.AddedNodes, "", ""), true, results{diagnose.ResultCapacity}},
		{"it waits for a NodePool, as before", awaits(diagnose.AddedNodes, "a", "x"), awaits(diagnose.AddedNodes, "a", "y"), true, nil},
		{"an edit empties its class", awaits(diagnose.ExistingNodes, "a", "x"), awaits(diagnose.DeclaredNodes, "a", "y"), true, results{diagnose.ResultPending}},
		{"its class scales to zero", awaits(diagnose.ExistingNodes, "a", "x"), awaits(diagnose.DeclaredNodes, "a", "x"), true, results{diagnose.ResultCapacity}},
		{"it moves to a class that scales from zero", allowed, awaits(diagnose.DeclaredNodes, "b", "y"), true, results{diagnose.ResultCapacity}},
		{"the same doubt", doubted("a"), doubted("a"), false, nil},
		{"a doubt about another Pod", doubted("a"), doubted("b"), true, results{diagnose.ResultUnknown}},
		{"an unknown verdict is never safe", Assessment{Verdict: review.Unknown}, Assessment{Verdict: review.Unknown}, true, results{diagnose.ResultUnknown}},
		{"exempt outside its class", allowed, Assessment{Verdict: review.Allowed, Reason: review.Exempt, Outside: true}, true, nil},
		{
			"several, the worst first", allowed, Assessment{Verdict: review.Allowed, Outside: true, Reserved: "gpu", Evicted: "tainted"}, true,
			results{diagnose.ResultEvicted, diagnose.ResultForeign, diagnose.ResultOutside},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			changes := changesByCreator(&Sides{Accounts: []string{"anyone"}}, []Assessment{tt.before}, []Assessment{tt.after})

			var got results
			for _, c := range changes {
				for _, r := range c.Regressions() {
					got = append(got, r.Result)
				}
			}
			if listed := len(changes) > 0; listed != tt.listed || !slices.Equal(got, tt.want) {
				t.Errorf("listed: %t, with %v; want %t, with %v", listed, got, tt.listed, tt.want)
			}
		})
	}
}

func TestChangesByCreator_NamesExemptAccounts(t *testing.T) {
	accounts := []string{"anyone", "exempt", "other"}

	changes := changesByCreator(&Sides{Accounts: accounts}, []Assessment{allowed}, []Assessment{denied, allowed, denied})

	if len(changes) != 1 || changes[0].Creator != "" || !slices.Equal(changes[0].Unless, []string{"exempt"}) {
		t.Errorf("got %+v, want one change that applies unless \"exempt\" creates the Pod", changes)
	}
}

func TestResult_AddDoubts(t *testing.T) {
	resultOf := func(after Assessment) *Differences {
		return &Differences{Changes: []*Change{{Object: inventory.PodObject("shop", "web"), Before: allowed, After: after}}}
	}

	for _, tt := range []struct {
		name          string
		likely, other *Differences
		unknown       bool
	}{
		{"only the alternative affects it", &Differences{}, resultOf(denied), true},
		{"the alternative is worse", resultOf(warned), resultOf(denied), true},
		{"it fails either way", resultOf(pending), resultOf(denied), false},
		{"the alternative is the same", resultOf(warned), resultOf(warned), false},
	} {
		tt.likely.AddDoubts(tt.other, "a field may be removed")

		if len(tt.likely.Changes) != 1 || tt.likely.Changes[0].IsUnknown() != tt.unknown {
			t.Errorf("%s: got %+v, want one change with unknown=%t", tt.name, tt.likely.Changes, tt.unknown)
		}
	}
}
