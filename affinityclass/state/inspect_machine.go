package state

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/lineage/typo"
)

// This file checks the placement fields of a Kairon Machine (a virtual machine) for spelling
// mistakes.

// inspectMachine finds misspelled placement fields and values in a Kairon Machine or in a
// MachineSet's template. Kairon silently ignores an unknown field, and an unknown value matches
// nothing. Only the placement fields of a Machine are known here, so an unknown field outside
// spec.placement is reported only if it resembles a known one.
func inspectMachine(kind schema.GroupKind, text []byte) []Finding {
	var specPath string
	switch kind {
	case Machine:
		specPath = "spec"
	case MachineSet:
		specPath = "spec.template.spec"
	default:
		return nil
	}

	// Descend to the JSON at specPath.
	specText := text
	for field := range strings.SplitSeq(specPath, ".") {
		var fields map[string]json.RawMessage
		if json.Unmarshal(specText, &fields) != nil {
			return nil // the code that decodes the Machine reports this error
		}
		specText = fields[field]
	}

	spec := &placement.MachineSpec{}
	findings, err := Decode(specText, spec)
	if err != nil {
		return nil
	}

	// Keep only the unknown fields that are in spec.placement or resemble a known field.
	findings = slices.DeleteFunc(findings, func(f Finding) bool {
		resemblesKnownField := f.Near != ""
		mayBeUnmodelled := !resemblesKnownField && !strings.HasPrefix(f.Path, "placement.")
		return f.Problem != UnknownField || mayBeUnmodelled
	})
	findings = append(findings, findUnknownValues(spec)...)

	for i := range findings {
		findings[i].Path = specPath + "." + findings[i].Path
	}
	return findings
}

// findUnknownValues returns a finding for each enum value that Kairon does not support.
func findUnknownValues(spec *placement.MachineSpec) []Finding {
	var findings []Finding
	check := func(path, value string, known ...string) {
		if value == "" || slices.Contains(known, value) {
			return
		}
		closest := typo.Closest(value, known, max(maxEditDistance, len(value)/3))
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
