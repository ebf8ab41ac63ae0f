package conclusion

import (
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

func TestHeadline_NamesTheTwoWorstResults(t *testing.T) {
	some := func(n int, result diagnose.Result, severity diagnose.Severity) []scan.Conclusion {
		return slices.Repeat([]scan.Conclusion{{Result: result, Severity: severity}}, n)
	}
	denied, pending := some(15, diagnose.ResultDenied, diagnose.Problem), some(3, diagnose.ResultPending, diagnose.Problem)
	tolerated, outside := some(7, diagnose.ResultTolerated, diagnose.Warning), some(1, diagnose.ResultOutside, diagnose.Warning)
	runs := some(4, diagnose.ResultRuns, "")

	const twoWorst = "Problems found: 15 workloads would be denied, and 3 workloads could not restart"
	for _, tt := range []struct {
		all      []scan.Conclusion
		findings int
		want     string
	}{
		{runs, 0, "No problems found"},
		{slices.Concat(pending, runs, denied), 0, twoWorst},
		{slices.Concat(outside, pending, denied), 0, twoWorst + "; 1 other finding follows"},
		{slices.Concat(outside, tolerated, pending, denied), 2, twoWorst + "; 10 other findings follow"},
		{outside, 0, "No Pod seems to be blocked by a class, but 1 workload must restart to move"},
	} {
		if got := HeadlineWith(tt.all, tt.all, tt.findings); got != tt.want {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestHeadline_PromisesOnlyListedWorkloads(t *testing.T) {
	listed := []scan.Conclusion{{Result: diagnose.ResultDenied, Severity: diagnose.Problem}, {Result: diagnose.ResultPending, Severity: diagnose.Problem}}
	unverified := scan.Conclusion{Result: diagnose.ResultUnknown, Severity: diagnose.Note}

	const want = "Problems found: 1 workload would be denied, and 1 workload could not restart"
	if got := HeadlineWith(append(listed, unverified), listed, 0); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
