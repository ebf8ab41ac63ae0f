package adopt

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// A refusal replaces the report, and must keep its reason.
func TestUndo_RefusalForLackOfRoomStaysAFailure(t *testing.T) {
	web := conclusion.Workload{
		Object:     inventory.Object{Kind: "Deployment", Namespace: "shop", Name: "web"},
		Conclusion: scan.Conclusion{Result: diagnose.ResultCapacity, Severity: diagnose.Warning},
	}
	plan := &undoPlan{namespace: &corev1.Namespace{}, report: &UndoReport{RemovesLabel: true, MayLackRoom: []conclusion.Workload{web}}}
	if err := (&Options{}).carryOut(t.Context(), nil, plan); err != nil {
		t.Fatal(err)
	}

	if text := plan.report.Text(0); !plan.report.failed() || !strings.Contains(text, "1 workload may lack room") || !strings.Contains(text, "--force") {
		t.Errorf("the report fails: %t\n%s", plan.report.failed(), text)
	}
}
