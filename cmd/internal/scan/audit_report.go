package scan

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is the result of an Audit. It is the JSON output of affinityctl audit.
type Report struct {
	Summary   Summary   `json:"summary"`
	Namespace string    `json:"namespace,omitempty"` // the namespace that was read; empty for all
	Releases  []Release `json:"releases"`            // releases with problems, sorted by namespace and name
	Notes     []string  `json:"notes,omitempty"`
	// ProblemCounts counts the problems of each reason.
	ProblemCounts map[review.Reason]int `json:"problemCounts,omitempty"`
	// Namespaces lists all namespaces, sorted, if the audit covered the whole cluster.
	Namespaces []string `json:"-"`
	// Workloads has the result for each workload of the report's namespaces.
	Workloads []*WorkloadRecord `json:"-"`
	// OtherNotes has the Notes that are not also among the Findings of the Workloads.
	OtherNotes []string `json:"-"`
	// PodsByWorkload has the number of Pods of every workload, and Classes their sorted classes. Only ReportEach
	// sets them.
	PodsByWorkload map[inventory.Object]int `json:"-"`
	Classes        []string                 `json:"-"`
}

// Summary counts Pods.
type Summary struct {
	Pods int `json:"pods"`
	Verdicts
	Outside   int `json:"outside"`   // Pods on a node outside their class, whatever the verdict
	Missing   int `json:"missing"`   // missing Pods that would be denied; future Pods count as one per template
	Underived int `json:"underived"` // releases (not Pods) that name a class but have not received it
	// Problems counts the problems of each reason. It is not part of the summary's JSON, which
	// programs read as a map of numbers; see Report.ProblemCounts.
	Problems map[review.Reason]int `json:"-"`

	unread []string // namespaces that could not be read completely; "" means all
}

// Unread reports whether something could not be read, so that the report may be incomplete.
func (s *Summary) Unread() bool { return len(s.unread) > 0 }

// Release lists the problems of one release's Pods. An entry with an empty release name covers the
// Pods of a namespace that belong to no release.
type Release struct {
	Namespace string      `json:"namespace"` // namespace of the Pods
	Release   string      `json:"release"`   // namespace/name
	Class     string      `json:"class"`
	Mode      policy.Mode `json:"mode"` // current mode of the namespace; empty if it is not governed
	Pods      int         `json:"pods"`
	Findings  []Finding   `json:"findings"`
	// ClassSource says where the classes come from that are not the release's own.
	ClassSource string `json:"classSource,omitempty"`
	// Problems lists the faults that verdicts do not show.
	Problems []Problem `json:"problems,omitempty"`
	// Workloads lists the workloads whose missing or future Pods would be denied.
	Workloads []Workload `json:"workloads,omitempty"`
	// Underived explains why the release has not received the class that it names.
	Underived string `json:"underived,omitempty"`
	// Lost is true if the class is missing or invalid. Deny mode then rejects the Pods of the release.
	Lost bool `json:"lost,omitempty"`
}

// Workload describes a workload whose missing or future Pods would be denied.
type Workload struct {
	Kind       string                    `json:"kind"`
	Name       string                    `json:"name"`
	Missing    int                       `json:"missing"`        // number of missing Pods; 0 if only future Pods would be denied
	Idle       bool                      `json:"idle,omitempty"` // it is suspended or scaled to zero
	Verdict    review.Kind               `json:"verdict"`
	Reason     review.Reason             `json:"reason"`
	Code       int32                     `json:"code"`
	Message    string                    `json:"message"`
	Violations []affinityclass.Violation `json:"violations"`
	advise.Advice
}

// Finding describes the problem with one Pod.
type Finding struct {
	Pod        string                    `json:"pod"`
	Controller string                    `json:"controller,omitempty"` // Kind.group of the Pod's controller
	Node       string                    `json:"node"`                 // empty if the Pod is not scheduled
	Verdict    review.Kind               `json:"verdict"`
	Reason     review.Reason             `json:"reason"`
	Code       int32                     `json:"code"`
	Outside    bool                      `json:"outside"`
	Message    string                    `json:"message"`
	Violations []affinityclass.Violation `json:"violations"`
	// Outdated is true if the Pod violates its class, but a replacement would not: its owner's
	// template has changed, or the class would be injected.
	Outdated bool `json:"outdated,omitempty"`
	// Stranded is true if a volume of the Pod is outside its class.
	Stranded bool `json:"stranded,omitempty"`
	// Workload is the Pod's top-level owner, or the Pod itself.
	Workload inventory.Object `json:"workload,omitzero"`
	advise.Advice
}

// addProblems converts the findings of a scan to Problems, and adds each to the entry of its release. One with the
// severity Note becomes a note instead. These are the faults that verdicts do not show.
func (a *Audit) addProblems(findings []*advise.Entry, explanations *advise.Explanations) {
	for _, f := range findings {
		problem := newProblem(f)
		if f.Severity == diagnose.Note {
			first := f.Objects[0]
			note := fmt.Sprintf("%s %s: %s", first.Kind, path.Join(first.Namespace, first.Name), problem.Message)
			if explanations.IsAboutWorkload(f) {
				a.notes = append(a.notes, note)
			} else {
				a.Note(note)
			}
			continue
		}

		group := a.groupFor(f.Group)
		group.Problems = append(group.Problems, problem)
		if a.summary.Problems == nil {
			a.summary.Problems = map[review.Reason]int{}
		}
		a.summary.Problems[problem.Reason]++
	}
}

// buildReport returns the Report, with the releases that have anything to show, sorted. namespace is empty if the
// audit covered the whole cluster.
func (a *Audit) buildReport(namespace string) *Report {
	r := &Report{Summary: a.summary, Namespace: namespace, Releases: []Release{}, Notes: a.notes, OtherNotes: a.otherNotes, ProblemCounts: a.summary.Problems}
	if namespace == "" {
		for _, object := range state.Objects[*corev1.Namespace](a.state, state.Namespace) {
			r.Namespaces = append(r.Namespaces, object.Name)
		}
	}

	for _, group := range a.groups {
		listsObjects := len(group.Findings)+len(group.Workloads)+len(group.Problems) > 0
		awaitsClass := group.Underived != ""
		if !listsObjects && !awaitsClass {
			continue
		}
		if group.Findings == nil {
			group.Findings = []Finding{} // JSON shows an empty list instead of null
		}
		slices.SortFunc(group.Findings, func(a, b Finding) int { return cmp.Compare(a.Pod, b.Pod) })
		r.Releases = append(r.Releases, *group)
	}

	slices.SortFunc(r.Releases, func(a, b Release) int {
		return cmp.Or(
			cmp.Compare(a.Namespace, b.Namespace),
			cmp.Compare(a.Release, b.Release),
			cmp.Compare(a.Class, b.Class),
			cmp.Compare(a.ClassSource, b.ClassSource),
		)
	})
	return r
}

// Lacks describes how many Pods the workload is missing.
func (w *Workload) Lacks() string {
	if w.Idle {
		return "is idle, and could not create Pods"
	}
	return advise.DescribeMissing(w.Missing)
}

// Sentence describes the Pod's problem.
func (f *Finding) Sentence() string {
	switch {
	case f.Reason == review.Exempt:
		return "an AffinityExemption allows it outside its class or the allowed classes"
	case f.Verdict == review.Unknown && f.Outside:
		return "its node is outside every class that its tenant allows; verdict unknown: " + f.Message
	case f.Verdict == review.Unknown:
		return "verdict unknown: " + f.Message
	case f.Message != "":
		return f.Message
	case len(f.Fixes) > 0:
		recommended := fix.Recommend(f.Fixes).Joined()
		return f.Problem + "; " + recommended.Instruction()
	}
	return cmp.Or(f.Problem, "its node is outside its class")
}

// ViolationsOf returns a copy of the verdict's violations. If template is not nil, their field paths
// are relative to the object that contains the template.
func ViolationsOf(template *review.Template, v *review.Verdict) []affinityclass.Violation {
	found := append([]affinityclass.Violation{}, v.Violations...)
	if template == nil {
		return found
	}

	for i := range found {
		found[i].Field = template.Field(found[i].Field)
	}
	return found
}
