package check

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports what a check did not cover, so that a success is not taken for more than it is.

// gap is the text of a note. NAMES stands for the objects or kinds that it applies to.
type gap string

const (
	gapUnrendered      gap = "the Pods of NAMES were not checked; to render the charts, use --charts DIR"
	gapDeployers       gap = "the sources and patches of NAMES were not followed; check what they deploy with -f, -k or --chart"
	gapUnknownKinds    gap = "skipped objects of unknown kinds: NAMES; if one creates Pods, describe it with --paths or --crds"
	gapInjectedKinds   gap = "the Pods of NAMES were not checked, because their templates are unknown; injection will add the class to them"
	gapSoftConstraints gap = "the preferences or the topology spread of the class do not reach NAMES; they are not enforced, and need injection or the cozy-lib helpers"
	gapExclusive       gap = "--class with manifests ignores allow-lists, so the nodes that NAMES reserves were not checked; name the class in an annotation instead"
)

// maxGapNames is the number of names in one note.
const maxGapNames = 8

func (r *Report) addGap(kind gap, name string) {
	if r.gaps == nil {
		r.gaps = map[gap]map[string]bool{}
	}
	if r.gaps[kind] == nil {
		r.gaps[kind] = map[string]bool{}
	}
	r.gaps[kind][name] = true
}

// Warn adds a warning, unless the report already has it.
func (r *Report) Warn(text string) {
	if r.warned == nil {
		r.warned = map[string]bool{}
	}
	if !r.warned[text] {
		r.Warnings, r.warned[text] = append(r.Warnings, text), true
	}
}

// Append adds everything in another report.
func (r *Report) Append(other *Report) {
	r.Add(other.Results...)
	for _, text := range other.Warnings {
		r.Warn(text)
	}
	for kind, names := range other.gaps {
		for name := range names {
			r.addGap(kind, name)
		}
	}
}

// Merge is like Append for a report on the same input with another class. It leaves out the results
// that do not depend on the class.
func (r *Report) Merge(other *Report) {
	known := map[Source][]*Result{}
	for i := range r.Results {
		known[r.Results[i].Source] = append(known[r.Results[i].Source], &r.Results[i])
	}
	rest := *other
	rest.Results = slices.DeleteFunc(slices.Clone(other.Results), func(result Result) bool {
		return slices.ContainsFunc(known[result.Source], func(earlier *Result) bool { return reflect.DeepEqual(*earlier, result) })
	})
	r.Append(&rest)
}

// HasGovernedObject reports whether a class or a fence applies to a Pod, a release or an application.
func (r *Report) HasGovernedObject() bool {
	return slices.ContainsFunc(r.Results, func(result Result) bool {
		return (result.isPod || result.installsChart) && result.Verdict != review.NotGoverned && result.Reason != NotChecked
	})
}

// Finish adds the notes on what was not covered. If the check would pass without having proved
// anything, it adds a warning or, if strict is set, an Unknown result for input, the first path that
// was checked. wantsPods is true if the user asked about a class or a chart.
func (r *Report) Finish(input string, wantsPods, strict bool) {
	for _, kind := range slices.Sorted(maps.Keys(r.gaps)) {
		r.Notes = append(r.Notes, strings.Replace(string(kind), "NAMES", output.Some(slices.Sorted(maps.Keys(r.gaps[kind])), maxGapNames), 1))
	}
	hasPods := slices.ContainsFunc(r.Results, func(result Result) bool { return result.isPod })
	hasWorkloads := hasPods || slices.ContainsFunc(r.Results, func(result Result) bool { return result.installsChart })
	problem := ""
	switch {
	case !r.OK():
	case !hasPods && (wantsPods || len(r.Results) == 0):
		problem = "nothing was evaluated: the input has no Pod or Pod template"
	case hasWorkloads && !r.HasGovernedObject():
		problem = "no AffinityClass applies, so placement was not checked; name a class with --class, or with the annotation " + policy.ClassAnnotation
	}
	switch {
	case problem != "" && strict:
		r.Add(Unlooked(audit.Object{Kind: "Input", Name: input}, Source{File: input, Document: 1, Line: 1}, "", problem))
	case problem != "":
		r.Warn(problem)
	}
}
