package conclusion

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/webhook/audit"
)

func TestTable(t *testing.T) {
	byPolicy := func(result audit.Result, severity audit.Severity) audit.Conclusion {
		return audit.Conclusion{Result: result, Severity: severity, ByPolicy: true}
	}

	for _, tt := range []struct {
		name       string
		conclusion audit.Conclusion
		fails      bool
		failOn     []string
	}{
		{"runs", audit.Conclusion{Result: audit.ResultRuns}, false, nil},
		{"the zero value", audit.Conclusion{}, false, nil},
		{"denied", byPolicy(audit.ResultDenied, audit.SeverityProblem), true, []string{"denied"}},
		{"Pending for another cause", audit.Conclusion{Result: audit.ResultPending, Severity: audit.SeverityNote, Observed: true}, false, nil},
		{"full class", byPolicy(audit.ResultMayStayPending, audit.SeverityWarning), false, nil},
		{"full class in a change", byPolicy(audit.ResultMayStayPending, audit.SeverityProblem), true, []string{"pending"}},
		{"evicted", byPolicy(audit.ResultEvicted, audit.SeverityProblem), true, []string{"pending", "missing"}},
		{"unknown", byPolicy(audit.ResultUnknown, audit.SeverityWarning), false, []string{"unknown"}},
		{"tolerated", byPolicy(audit.ResultTolerated, audit.SeverityWarning), false, []string{"warned"}},
		{"outside", byPolicy(audit.ResultOutside, audit.SeverityWarning), false, []string{"outside"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if fails, failOn := Fails(tt.conclusion), FailOn(tt.conclusion); fails != tt.fails || !slices.Equal(failOn, tt.failOn) {
				t.Errorf("fails: %t, selected by %v; want %t and %v", fails, failOn, tt.fails, tt.failOn)
			}

			all := []audit.Conclusion{{Result: audit.ResultRuns}, tt.conclusion}
			runs := tt.conclusion.Result == audit.ResultRuns
			if headline := Headline(all); strings.HasPrefix(headline, "No problems") != runs {
				t.Errorf("the headline is %q", headline)
			}
		})
	}
}
