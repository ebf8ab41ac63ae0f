package conclusion

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

func TestTable(t *testing.T) {
	byPolicy := func(result scan.Result, severity scan.Severity) scan.Conclusion {
		return scan.Conclusion{Result: result, Severity: severity, ByPolicy: true}
	}

	for _, tt := range []struct {
		name       string
		conclusion scan.Conclusion
		fails      bool
		failOn     []string
	}{
		{"runs", scan.Conclusion{Result: scan.ResultRuns}, false, nil},
		{"the zero value", scan.Conclusion{}, false, nil},
		{"denied", byPolicy(scan.ResultDenied, scan.SeverityProblem), true, []string{"denied"}},
		{"Pending for another cause", scan.Conclusion{Result: scan.ResultPending, Severity: scan.SeverityNote, Observed: true}, false, nil},
		{"full class", byPolicy(scan.ResultMayStayPending, scan.SeverityWarning), false, nil},
		{"full class in a change", byPolicy(scan.ResultMayStayPending, scan.SeverityProblem), true, []string{"pending"}},
		{"evicted", byPolicy(scan.ResultEvicted, scan.SeverityProblem), true, []string{"pending", "missing"}},
		{"unknown", byPolicy(scan.ResultUnknown, scan.SeverityWarning), false, []string{"unknown"}},
		{"tolerated", byPolicy(scan.ResultTolerated, scan.SeverityWarning), false, []string{"warned"}},
		{"outside", byPolicy(scan.ResultOutside, scan.SeverityWarning), false, []string{"outside"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if fails, failOn := Fails(tt.conclusion), FailOn(tt.conclusion); fails != tt.fails || !slices.Equal(failOn, tt.failOn) {
				t.Errorf("fails: %t, selected by %v; want %t and %v", fails, failOn, tt.fails, tt.failOn)
			}

			all := []scan.Conclusion{{Result: scan.ResultRuns}, tt.conclusion}
			runs := tt.conclusion.Result == scan.ResultRuns
			if headline := Headline(all); strings.HasPrefix(headline, "No problems") != runs {
				t.Errorf("the headline is %q", headline)
			}
		})
	}
}
