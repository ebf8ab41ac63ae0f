package state_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// Kairon silently ignores misspelled fields and values, so Inspect must report them.
func TestInspect_ReportsMachineMisspellings(t *testing.T) {
	const spec = `{"image":{"path":"x"},"placment":{},"placement":{"nodeSelectr":{},"odd":1,
		"tolerations":[{"operator":"Exist","effect":"noSchedule"},{"operator":"Equal","effect":"NoExecute"}],
		"topologySpreadConstraints":[{"topologyKey":"zone","whenUnsatisfiable":"DoNotSchedul"},{"whenUnsatisfiable":"ScheduleAnyway"}]}}`
	for kind, object := range map[string]string{"Machine": `{"spec":` + spec + `}`, "MachineSet": `{"spec":{"template":{"spec":` + spec + `}}}`} {
		at := "spec."
		if kind == "MachineSet" {
			at = "spec.template.spec."
		}
		found, err := state.Inspect(state.Machine.WithVersion("v1alpha1").GroupVersion().WithKind(kind), []byte(object))
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range found {
			got = append(got, strings.ReplaceAll(f.String(), at, ""))
		}
		want := []string{
			`unknown field "placment": did you mean "placement"?`, `unknown field "placement.nodeSelectr": did you mean "nodeSelector"?`, `unknown field "placement.odd"`,
			`unknown value "placement.tolerations[0].operator: Exist": did you mean "Exists"?`, `unknown value "placement.tolerations[0].effect: noSchedule": did you mean "NoSchedule"?`,
			`unknown value "placement.topologySpreadConstraints[0].whenUnsatisfiable: DoNotSchedul": did you mean "DoNotSchedule"?`,
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", kind, diff)
		}
	}
}
