package check

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file reports what a check did not cover, so that a success is not taken for more than it is. During the
// check, addGap collects notes and cover records whether each object was evaluated. At the end, Finish formats the
// notes, counts the objects, and warns if the check passed without evaluating any placement.

// gap is the text of a note on something that was not checked. Unlike an Omission, it makes no result Unknown. NAMES
// stands for the objects or kinds that it applies to; Finish fills them in.
type gap string

const (
	gapUnknownKinds     gap = "skipped objects of unknown kinds: NAMES; if one creates Pods, describe it with --paths or --crds"
	gapInjectedKinds    gap = "the Pods of NAMES were not checked, because their templates are unknown; injection will add the class to them"
	gapKeptOff          gap = "injection keeps the Pods of these objects off reserved nodes, and whether they need those nodes was not checked: NAMES"
	gapWriter           gap = evaluate.WriterCaveat + ": NAMES"
	gapSoftConstraints  gap = "the preferences or the topology spread of the class do not reach NAMES; they are not enforced, and need injection or the cozy-lib helpers"
	gapSchemas          gap = "the values schemas of the charts NAMES refer to other documents, which are not read, so the values were not validated"
	gapExcluded         gap = "the server does not check Pods in these excluded namespaces: NAMES"
	gapExcludedReleases gap = "these releases were not checked, but install their charts into excluded namespaces: NAMES"
	gapGranted          gap = "the class of --class reserves its nodes, and these namespaces are assumed to allow it: NAMES"
	gapKept             gap = "these objects are assumed to keep the labels and annotations that only their copies in --classes have: NAMES"
	gapRemote           gap = "these releases were not evaluated, because spec.kubeConfig deploys them to another cluster: NAMES"
	gapOptionalValues   gap = "these optional sources of values are not in the input, and are assumed not to exist: NAMES; if one exists, pass it with --classes"
	gapLookups          gap = "charts look up these objects, which are not in --lookup and are assumed not to exist: NAMES"
	gapExclusive        gap = "--class with manifests ignores allowed classes, so the nodes that NAMES reserves were not checked; name the class in an annotation instead"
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

// NoteSkippedSchema records that the values schema of a chart was not applied.
func (r *Report) NoteSkippedSchema(chart string) { r.addGap(gapSchemas, chart) }

// NoteAbsentValues records that an optional source in spec.valuesFrom was not found.
func (r *Report) NoteAbsentValues(source string) { r.addGap(gapOptionalValues, source) }

// NoteAbsentLookup records that a template did not find an object in the files of --lookup.
func (r *Report) NoteAbsentLookup(object string) { r.addGap(gapLookups, object) }

// Coverage counts the objects that can cause Pods. Objects of the same kind, namespace and name count
// once, even if several clusters have them.
type Coverage struct {
	Workloads      Counts `json:"workloads"`
	Releases       Counts `json:"releases"`       // HelmReleases, Applications, ApplicationSets and charts
	Kustomizations Counts `json:"kustomizations"` // those of Flux, and directories that nothing deploys
}

// Counts says how many objects were evaluated in full, and how many were not.
type Counts struct {
	Evaluated    int `json:"evaluated"`
	NotEvaluated int `json:"notEvaluated"`
}

// category selects the field of Coverage in which an object is counted.
type category int

const (
	uncounted category = iota
	workloads
	releases
	kustomizations
)

type coveredObject struct {
	kind, namespace, name string
	category
}

// The kinds of the results that are not about an object.
const (
	FileKind  = "File"
	ChartKind = "Chart"
)

// categoryOf classifies an object by its kind. It knows only the built-in workloads.
func categoryOf(object inventory.Object) category {
	switch kind := schema.FromAPIVersionAndKind(object.APIVersion, object.Kind).GroupKind(); {
	case kind == FluxKustomization, kind.Group == kustomizeGroup:
		return kustomizations
	case kind == lineage.HelmRelease, kind == ArgoApplication, kind == ArgoApplicationSet, IsApplication(kind), kind == schema.GroupKind{Kind: ChartKind}:
		return releases
	case kind == state.Pod, workload.Path(kind) != "", kind == rolloutKind, kind == nodePoolKind:
		return workloads
	}
	return uncounted
}

// markNotEvaluated records that an object was not evaluated in full.
func (r *Report) markNotEvaluated(object inventory.Object, c category) { r.cover(object, c, false) }

// cover records whether an object was evaluated in full. Once a call has recorded false for an object, later calls
// cannot change that.
func (r *Report) cover(object inventory.Object, c category, evaluated bool) {
	r.coverKey(coveredObject{object.Kind, object.Namespace, object.Name, c}, evaluated)
}

func (r *Report) coverKey(key coveredObject, evaluated bool) {
	if r.covered == nil {
		r.covered = map[coveredObject]bool{}
	}
	if evaluatedBefore, known := r.covered[key]; known && !evaluatedBefore {
		return
	}
	r.covered[key] = evaluated
}

// AddSource reports on a chart or a kustomization. err says what was not evaluated, and may be nil.
func (r *Report) AddSource(object inventory.Object, file string, err error) {
	for _, omission := range mergeOmissions(omissionsIn(err)) {
		r.Add(omission.Result(object, Source{File: file, Document: 1, Line: 1}))
	}
	r.cover(object, categoryOf(object), err == nil)
}

// AddBadFile reports a file of a directory that could not be read.
func (r *Report) AddBadFile(file string, err error) {
	source := Source{File: file, Document: 1, Line: 1}
	if where, located := errors.AsType[*manifest.Error](err); located {
		source.Document, source.Line = where.Index, where.Line
		err = fmt.Errorf("line %d: %w", where.Line, where.Err)
	}
	r.Add(invalidInput(err).Result(inventory.Object{Kind: FileKind, Name: file}, source))
}

// countCoverage fills in r.Coverage from the results and from the earlier calls of cover.
func (r *Report) countCoverage() {
	for i := range r.Results {
		result := &r.Results[i]
		c := categoryOf(result.Object)
		// categoryOf does not know custom resources. One that has Pods, or appears to have some, is a workload.
		if result.isPod || result.Cause == UnknownKind {
			c = workloads
		}
		isDeniedRelease := result.Verdict == review.Denied && c == releases // its chart was not rendered
		evaluated := result.Verdict != review.Unknown && !isDeniedRelease
		r.cover(result.Object, c, evaluated)
	}

	counts := map[category]*Counts{
		uncounted:      {}, // discarded
		workloads:      &r.Coverage.Workloads,
		releases:       &r.Coverage.Releases,
		kustomizations: &r.Coverage.Kustomizations,
	}
	for key, evaluated := range r.covered {
		if evaluated {
			counts[key.category].Evaluated++
		} else {
			counts[key.category].NotEvaluated++
		}
	}
}

// describeNotEvaluated counts the objects that were not evaluated in full. It returns "" if there are none.
func (c Coverage) describeNotEvaluated() string {
	var parts []string
	add := func(counts Counts, noun string) {
		if counts.NotEvaluated > 0 {
			parts = append(parts, output.Plural(counts.NotEvaluated, noun))
		}
	}
	add(c.Workloads, "workload")
	add(c.Releases, "release")
	add(c.Kustomizations, "kustomization")
	return strings.Join(parts, " and ")
}

// HasGovernedObject reports whether a class or a list of allowed classes applies to a Pod, a release or an application.
func (r *Report) HasGovernedObject() bool {
	return slices.ContainsFunc(r.Results, func(result Result) bool {
		return (result.isPod || result.installsChart) && result.Verdict != review.NotGoverned && result.Reason != NotChecked
	})
}

// Finish counts the coverage, collects the download commands of the results, and adds the notes on what was not
// covered. If the check would pass without having proved anything, it adds a warning or, if strict is set, an
// Unknown result.
//
// input is the first path that was checked, which that result names. wantsPods is true if the user asked about a class
// or a chart.
func (r *Report) Finish(input string, wantsPods, strict bool) {
	r.countCoverage()
	for i := range r.Results {
		r.Downloads = appendNew(r.Downloads, r.Results[i].omission.Commands...)
	}
	for _, note := range slices.Sorted(maps.Keys(r.gaps)) {
		names := output.Some(slices.Sorted(maps.Keys(r.gaps[note])), maxGapNames)
		r.Notes = append(r.Notes, strings.Replace(string(note), "NAMES", names, 1))
	}

	problem := r.whyNothingIsProved(wantsPods)
	if problem == "" {
		return
	}
	if strict {
		r.AddSource(inventory.Object{Kind: "Input", Name: input}, input, Omit(OutOfScope, "%s", problem))
	} else {
		r.provesNothing = true
		r.Warn(problem)
	}
}

// whyNothingIsProved returns the reason why a passing report says nothing about placement, or "".
func (r *Report) whyNothingIsProved(wantsPods bool) string {
	if !r.OK() {
		return "" // the report does not pass
	}

	hasPods := slices.ContainsFunc(r.Results, func(result Result) bool { return result.isPod })
	// An input with only classes or releases is a valid check, unless the user asked about Pods.
	if !hasPods && (wantsPods || len(r.Results) == 0) {
		return "nothing was evaluated: the input has no Pod or Pod template"
	}

	hasReleases := slices.ContainsFunc(r.Results, func(result Result) bool { return result.installsChart })
	if (hasPods || hasReleases) && !r.HasGovernedObject() {
		return "no AffinityClass applies, so placement was not checked; name a class with --class, or with the annotation " + policy.ClassAnnotation
	}
	return ""
}
