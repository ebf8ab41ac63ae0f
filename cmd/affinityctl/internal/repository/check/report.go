package check

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is the result of a check. Its JSON form is described in docs/check.schema.json.
type Report struct {
	Results  []Result      `json:"results"`
	Summary  scan.Verdicts `json:"summary"`
	Coverage Coverage      `json:"coverage"`        // set by Finish
	Notes    []string      `json:"notes,omitempty"` // what the check did not cover
	// Warnings report likely mistakes in the input, such as misspelled fields and class annotations that
	// have no effect.
	Warnings []string `json:"warnings,omitempty"`
	// Downloads are the shell commands that save the missing input of all results, in order. Finish sets them.
	Downloads []string `json:"downloads,omitempty"`

	warned  map[string]bool         // the Warnings, as a set
	gaps    map[gap]map[string]bool // for the text of each note, the names that Finish fills in
	covered map[coveredObject]bool  // whether each object was evaluated in full

	provesNothing bool // the check passes, but has checked no Pod against a class
}

// Result is the verdict on one Pod or Pod template.
type Result struct {
	Object     inventory.Object          `json:"object"`
	Path       string                    `json:"path"` // of the template; empty for a Pod
	Class      string                    `json:"class"`
	Release    string                    `json:"release"`
	Verdict    review.Kind               `json:"verdict"`
	Reason     review.Reason             `json:"reason"`
	Code       int32                     `json:"code"` // 0 when allowed
	Message    string                    `json:"message,omitempty"`
	Problem    string                    `json:"problem,omitempty"`  // the cause in Message
	Fixes      []review.Fix              `json:"fixes,omitempty"`    // the best one first
	Warnings   []string                  `json:"warnings,omitempty"` // the admission warnings that the server would return
	Violations []affinityclass.Violation `json:"violations"`
	Source     Source                    `json:"source"`
	// Application is the name of the Argo CD Application that deploys the object, if any.
	Application string `json:"application,omitempty"`
	// Kustomization is the namespace/name of the Flux Kustomization that deploys the object, if any.
	Kustomization string `json:"kustomization,omitempty"`
	// Cause is set if the reason is NotChecked.
	Cause Cause `json:"cause,omitempty"`
	// ClassSources says where each class comes from, for the classes that are not a release's.
	ClassSources map[string]string `json:"classSources,omitempty"`
	// Patch is the JSON patch that injection applies to the Pod.
	Patch []review.PatchOp `json:"patch,omitempty"`
	// FixHint says how to fix the chart, if one is known.
	FixHint string `json:"mend,omitempty"`
	// Place locates the template within the object. It is nil for a Pod.
	Place *Place `json:"-"`
	// Pinned is true for a Pod that does not get its release's class by injection, such as a node agent or one with spec.nodeName.
	Pinned bool `json:"-"`

	isPod, installsChart bool
	details              []string // lines for the text format, which do not repeat Message
	cause                advise.Cause
	omission             Omission
	deployers            []Source // see Origin.Deployers
}

// Source is the position of an object in a file or, for a chart, in its template.
type Source struct {
	File     string `json:"file"`
	Document int    `json:"document"` // counts the objects of the file from 1
	Line     int    `json:"line"`
	End      int    `json:"endLine,omitempty"` // 0: not known
}

// Place holds the paths of a Pod template and of its scheduling fields within an object.
type Place struct {
	Path                       string
	NodeSelector, NodeAffinity string
	Custom                     bool // the object is an operator's custom resource
}

// OK reports whether no result is Denied or Unknown.
func (r *Report) OK() bool { return r.Summary.Denied == 0 && r.Summary.Unknown == 0 }

// Redact removes the credentials of URLs from everything that any format prints.
func (r *Report) Redact() {
	output.Redact(r)
	for i := range r.Results {
		output.Redact(&r.Results[i].details)
		output.Redact(&r.Results[i].omission)
	}
}

// NewReport returns an empty report.
func NewReport() *Report { return &Report{Results: []Result{}} }

// result builds the Result for the item or, if template is set, for one of its Pod templates.
func (i *Item) result(template *review.Template, v *review.Verdict) Result {
	result := Result{
		Object:        inventory.Object{APIVersion: i.document.APIVersion, Kind: i.document.Object.Kind, Namespace: v.Facts.Subject.Namespace, Name: v.Facts.Subject.Name},
		Class:         v.Facts.Class(),
		Release:       inventory.ReleaseName(v.Facts.Release),
		Verdict:       v.Kind,
		Reason:        v.Reason,
		Code:          v.Code,
		Message:       v.Message,
		Problem:       cmp.Or(v.Problem, v.Message),
		cause:         advise.OfVerdict(v).Cause,
		Fixes:         v.Fixes,
		Warnings:      v.Warnings,
		Violations:    scan.ViolationsOf(template, v),
		Source:        SourceOf(&i.document),
		Application:   i.Application,
		Kustomization: i.Kustomization,
		ClassSources:  v.Facts.Sources,
		Patch:         v.Facts.InjectionPatch,
		installsChart: i.InstallsChart(),
		details:       detailsOf(v),
		deployers:     i.Deployers,
	}

	if i.Application != "" && !v.Admits() {
		result.details = append(result.details, "deployed by Application "+i.Application)
	}
	if i.Kustomization != "" && !v.Admits() {
		result.details = append(result.details, "deployed by Kustomization "+i.Kustomization)
	}

	if template != nil {
		result.Path = template.Path
		result.Place = &Place{
			Path: template.Path, NodeSelector: template.Field(affinityclass.NodeSelectorField),
			NodeAffinity: template.Field(affinityclass.NodeAffinityField), Custom: template.Fields != nil,
		}
	}
	return result
}

// PreferFix puts a fix that the caller found before the others, and rewrites Message to end with it.
func (r *Result) PreferFix(text string) {
	r.Fixes = append([]review.Fix{{Kind: fix.Correct, Actor: fix.User, Text: text}}, r.Fixes...)
	recommended := fix.Recommend(r.Fixes).Joined()
	r.Message = objectTitle(r) + ": " + r.Problem + "; " + recommended.String()
}

// SourceOf returns the position of a document.
func SourceOf(d *manifest.Document) Source {
	return Source{File: d.File, Document: d.Index, Line: d.Line, End: d.End}
}

// PointAtDeployers changes the Source of each result that is in a downloaded file, because a pull request can
// annotate only its own files. The new Source is the nearest object in the repository that deploys the result's object.
//
// It also clears the deployers of every result, so a second call has no effect.
func (r *Report) PointAtDeployers(isDownload func(file string) bool) {
	for i := range r.Results {
		result := &r.Results[i]
		deployers := result.deployers
		result.deployers = nil // they differ between clusters, so Merge would not recognize equal results
		if len(deployers) == 0 || !isDownload(result.Source.File) {
			continue
		}

		at := slices.IndexFunc(deployers, func(s Source) bool { return !isDownload(s.File) })
		if at < 0 {
			continue
		}

		if !result.isAdmitted() {
			result.details = append(result.details, fmt.Sprintf("rendered from %s:%d", result.Source.File, result.Source.Line))
		}
		result.Source = deployers[at]
	}
}

// Add adds results to the report.
func (r *Report) Add(results ...Result) {
	r.Results = append(r.Results, results...)
	for i := range results {
		r.Summary.Count(results[i].Verdict)
	}
}

// Warn adds a warning, unless the report already has it.
func (r *Report) Warn(text string) {
	if r.warned == nil {
		r.warned = map[string]bool{}
	}
	if !r.warned[text] {
		r.warned[text] = true
		r.Warnings = append(r.Warnings, text)
	}
}

// Append adds everything in another report.
func (r *Report) Append(other *Report) {
	r.Add(other.Results...)
	for _, text := range other.Warnings {
		r.Warn(text)
	}
	for key, evaluated := range other.covered {
		r.coverKey(key, evaluated)
	}
	for note, names := range other.gaps {
		for name := range names {
			r.addGap(note, name)
		}
	}
}

// Merge is like Append for a report on another class or cluster. It leaves out the results that the
// report already has.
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
