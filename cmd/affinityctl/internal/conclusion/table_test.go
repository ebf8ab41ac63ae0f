package conclusion

import (
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

func TestTable(t *testing.T) {
	byPolicy := func(result diagnose.Result, severity diagnose.Severity) scan.Conclusion {
		return scan.Conclusion{Result: result, Severity: severity, ByPolicy: true}
	}

	for _, tt := range []struct {
		name       string
		conclusion scan.Conclusion
		fails      bool
		failOn     []string
	}{
		{"runs", scan.Conclusion{Result: diagnose.ResultRuns}, false, nil},
		{"the zero value", scan.Conclusion{}, false, nil},
		{"denied", byPolicy(diagnose.ResultDenied, diagnose.Problem), true, []string{"denied"}},
		{"Pending for another cause", scan.Conclusion{Result: diagnose.ResultPending, Severity: diagnose.Note, Observed: true}, false, nil},
		{"full class", byPolicy(diagnose.ResultMayStayPending, diagnose.Warning), false, nil},
		{"full class in a change", byPolicy(diagnose.ResultMayStayPending, diagnose.Problem), true, []string{"pending"}},
		{"evicted", byPolicy(diagnose.ResultEvicted, diagnose.Problem), true, []string{"pending", "missing"}},
		{"unknown", byPolicy(diagnose.ResultUnknown, diagnose.Warning), false, []string{"unknown"}},
		{"tolerated", byPolicy(diagnose.ResultTolerated, diagnose.Warning), false, []string{"warned"}},
		{"outside", byPolicy(diagnose.ResultOutside, diagnose.Warning), false, []string{"outside"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if fails, failOn := Fails(tt.conclusion), FailOn(tt.conclusion); fails != tt.fails || !slices.Equal(failOn, tt.failOn) {
				t.Errorf("fails: %t, selected by %v; want %t and %v", fails, failOn, tt.fails, tt.failOn)
			}

			all := []scan.Conclusion{{Result: diagnose.ResultRuns}, tt.conclusion}
			runs := tt.conclusion.Result == diagnose.ResultRuns
			if headline := Headline(all); strings.HasPrefix(headline, "No problems") != runs {
				t.Errorf("the headline is %q", headline)
			}
		})
	}
}
