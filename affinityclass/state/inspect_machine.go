package state

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/suggest"
)

// inspectMachine finds what is misspelt in the placement of a Kairon Machine, or of a
// MachineSet's template: Kairon takes a field that it does not know for none, and a value for
// one that matches nothing, without a word. Of the other fields of a Machine not all are
// known here, so only those are found that are nearly one that bears on its placement.
func inspectMachine(kind schema.GroupKind, text []byte) []Finding {
	at, below := "spec", []string{"spec"}
	switch kind {
	case Machine:
	case MachineSet:
		at, below = "spec.template.spec", []string{"spec", "template", "spec"}
	default:
		return nil
	}
	for _, field := range below {
		var of map[string]json.RawMessage
		if json.Unmarshal(text, &of) != nil {
			return nil // whoever reads it says what is wrong
		}
		text = of[field]
	}
	spec := &placement.MachineSpec{}
	findings, err := Decode(text, spec)
	if err != nil {
		return nil
	}
	findings = slices.DeleteFunc(findings, func(f Finding) bool {
		return f.Problem != UnknownField || f.Near == "" && !strings.HasPrefix(f.Path, "placement.")
	})
	findings = append(findings, findUnknownValues(spec)...)
	for i := range findings {
		findings[i].Path = at + "." + findings[i].Path
	}
	return findings
}

// findUnknownValues are those that are none of the words which Kairon knows.
func findUnknownValues(spec *placement.MachineSpec) []Finding {
	var findings []Finding
	check := func(path, value string, known ...string) {
		if value == "" || slices.Contains(known, value) {
			return
		}
		closest := suggest.Closest(value, known, max(maxEditDistance, len(value)/3))
		findings = append(findings, Finding{Path: path + ": " + value, Problem: UnknownValue, Near: closest})
	}
	for i, t := range spec.Placement.Tolerations {
		at := fmt.Sprintf("placement.tolerations[%d].", i)
		check(at+"operator", string(t.Operator), string(v1.TolerationOpEqual), string(v1.TolerationOpExists))
		check(at+"effect", string(t.Effect), string(v1.TaintEffectNoSchedule), string(v1.TaintEffectNoExecute), string(v1.TaintEffectPreferNoSchedule))
	}
	for i, c := range spec.Placement.Spread {
		check(fmt.Sprintf("placement.topologySpreadConstraints[%d].whenUnsatisfiable", i), string(c.WhenUnsatisfiable), string(v1.DoNotSchedule), string(v1.ScheduleAnyway))
	}
	return findings
}
