package regression

import (
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/plainpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/checks"
)

// loss returns the finding about a namespace whose plain Pods get only as far as the stage.
func loss(namespace string, result plainpod.Result) Finding {
	f := Finding{Object: inventory.Object{Kind: "Namespace", Name: namespace}}
	f.describeStop("its Pods", &result)
	f.fail(&result)
	return f
}

func TestDecide(t *testing.T) {
	denied := loss("shop", plainpod.Result{Stage: plainpod.Denied})
	violates := loss("shop", plainpod.Result{Stage: plainpod.Violates})
	otherDenied := loss("lab", plainpod.Result{Stage: plainpod.Denied})
	warning := fromCheck(checks.NewClassFinding("spot", checks.Warning, checks.ReasonNoNodes, "has no nodes"))
	unprotected := fromCheck(checks.NewClassFinding("gpu", checks.Problem, checks.ReasonNodesUntainted, "has no taint"))
	const (
		stopped    = "1 Namespace could not start new Pods"
		newProblem = "1 AffinityClass would have a new problem"
		unread     = "some input was not evaluated"
	)

	for name, tt := range map[string]struct {
		findings      []Finding
		notes, failOn []string
		want          Verdict
		fails         bool
	}{
		"nothing gets worse":       {nil, nil, DefaultFailOn, Verdict{Passes, ""}, false},
		"a warning":                {[]Finding{warning}, nil, DefaultFailOn, Verdict{PassesWithWarnings, newProblem}, false},
		"a selected warning":       {[]Finding{warning}, nil, []string{"stuck"}, Verdict{Fails, newProblem}, true},
		"a loss and a warning":     {[]Finding{warning, denied}, nil, DefaultFailOn, Verdict{Fails, stopped + "; also, " + newProblem}, true},
		"equal losses":             {[]Finding{denied, otherDenied}, nil, DefaultFailOn, Verdict{Fails, "2 Namespaces could not start new Pods"}, true},
		"an accepted loss":         {[]Finding{denied}, nil, []string{"pending"}, Verdict{PassesWithWarnings, stopped + " (accepted by --fail-on)"}, false},
		"an object counts once":    {[]Finding{denied, violates}, nil, []string{"denied"}, Verdict{Fails, stopped}, true},
		"an open reservation":      {[]Finding{unprotected}, nil, DefaultFailOn, Verdict{Fails, "1 reservation would leave nodes unprotected"}, true},
		"unread input":             {nil, []string{"no nodes"}, DefaultFailOn, Verdict{Undetermined, unread}, true},
		"a loss outranks the gaps": {[]Finding{denied}, []string{"no nodes"}, DefaultFailOn, Verdict{Fails, stopped + ", " + unread}, true},
	} {
		got := Decide(List(&scan.ImpactReport{Notes: tt.notes}, tt.findings), tt.failOn)
		if got != tt.want || got.Failed() != tt.fails {
			t.Errorf("%s: got %+v with failed=%t, want %+v with %t", name, got, got.Failed(), tt.want, tt.fails)
		}
	}
}

func TestValuesToAccept(t *testing.T) {
	pending, denied := loss("shop", plainpod.Result{Stage: plainpod.KeptOff}), loss("lab", plainpod.Result{Stage: plainpod.Denied})
	unprotected := fromCheck(checks.NewClassFinding("gpu", checks.Problem, checks.ReasonNodesUntainted, "has no taint"))

	for name, tt := range map[string]struct {
		report       scan.ImpactReport
		findings     []Finding
		failOn, want []string
	}{
		"two losses":                   {scan.ImpactReport{}, []Finding{denied, pending}, DefaultFailOn, []string{"denied", "pending"}},
		"one is accepted":              {scan.ImpactReport{}, []Finding{denied, pending}, []string{"pending"}, []string{"pending"}},
		"unread input keeps failing":   {scan.ImpactReport{Notes: []string{"no nodes"}}, []Finding{pending}, DefaultFailOn, []string{"pending"}},
		"a rejected change":            {scan.ImpactReport{Rejected: []string{"invalid"}}, []Finding{pending}, DefaultFailOn, nil},
		"an open reservation":          {scan.ImpactReport{}, []Finding{unprotected, pending}, DefaultFailOn, nil},
		"an accepted open reservation": {scan.ImpactReport{}, []Finding{unprotected, pending}, []string{"pending"}, []string{"pending"}},
	} {
		if got := ValuesToAccept(List(&tt.report, tt.findings), tt.failOn); !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
