package releases

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report lists HelmReleases and workloads with their class and the verdicts on their Pods and Pod templates.
type Report struct {
	Namespace string    `json:"namespace,omitempty"` // namespace that was read; empty for all
	Releases  []Release `json:"releases"`            // sorted by namespace and name
	Notes     []string  `json:"notes,omitempty"`     // data that could not be read
	// Workloads lists the workloads with and without a release, sorted by namespace and name.
	Workloads []Workload `json:"workloads,omitempty"`

	incomplete        bool // something was unread or had no verdict, before any filter was applied
	byWorkload        bool // workloads were named, so each has a row even if it belongs to a release
	namesOnlyReleases bool // -o name leaves out the other workloads, as scripts that run "releases" expect
}

// Release summarizes one HelmRelease. An entry without a name holds the Pods and templates of a
// namespace that belong to no release.
type Release struct {
	Namespace   string        `json:"namespace"`
	Name        string        `json:"name"`
	Application string        `json:"application,omitempty"` // kind and name of the application that owns the release
	Class       string        `json:"class"`
	Source      policy.Source `json:"source"`              // explicit, default or parent; empty without a class
	Underived   string        `json:"underived,omitempty"` // why the release has not received the class that it names
	Verdict     review.Kind   `json:"verdict"`             // worst verdict on its Pods and Pod templates; empty if it has none
	Pods        int           `json:"pods"`
	Denied      int           `json:"denied"`  // Pods and templates that would be denied now
	Warned      int           `json:"warned"`  // Pods and templates that would be admitted with a warning
	Spared      int           `json:"spared"`  // violations admitted because of audit mode, an exemption or scheduling gates
	Unknown     int           `json:"unknown"` // Pods and templates whose verdict could not be determined
	Outside     int           `json:"outside"` // Pods on a node outside their class
	Parts       []Part        `json:"parts,omitempty"`
	// OtherClasses lists the classes that its Pods and templates get from annotations or a default.
	OtherClasses []OtherClass `json:"otherClasses,omitempty"`
	// Problems lists the faults that the verdicts do not show.
	Problems []audit.Problem `json:"problems,omitempty"`

	standings []*audit.Standing
}

// OtherClass describes the Pods that get a class from somewhere other than their release.
type OtherClass struct {
	Class  string `json:"class"` // all their classes, separated by commas
	Source string `json:"source"`
	Pods   int    `json:"pods"`
}

// Part is a Pod or a Pod template of a release.
type Part struct {
	Object  audit.Object       `json:"object"`
	Path    string             `json:"path,omitempty"` // path of the Pod template; empty for a Pod
	Node    string             `json:"node,omitempty"`
	Class   string             `json:"class"`
	Verdict review.Kind        `json:"verdict"`
	Reason  review.Reason      `json:"reason,omitempty"`
	Outside bool               `json:"outside"`
	Message string             `json:"message,omitempty"`
	Lineage *lineagecmd.Report `json:"lineage,omitempty"` // set only if a release or workload is named

	// Workload is the workload that it belongs to.
	Workload audit.Object `json:"workload,omitzero"`
	// ClassSource says where the classes come from that are not the release's own.
	ClassSource string `json:"classSource,omitempty"`
	// Injected is true if injection adds the class to a new Pod.
	Injected bool `json:"injected,omitempty"`
	// Outdated is true if a Pod violates its class, but its replacement would not.
	Outdated bool `json:"outdated,omitempty"`
}

// newReport groups the evaluated Pods and templates by release.
func newReport(scanner *audit.Scanner, scan *audit.Scan) *Report {
	at, found := map[groupKey]*Release{}, []*Release{}
	entry := func(k groupKey) *Release {
		if at[k] == nil {
			at[k] = &Release{Namespace: k.namespace, Name: k.name}
			found = append(found, at[k])
		}
		return at[k]
	}
	for _, release := range scanner.Releases() {
		entry(groupKey{release.Namespace, release.Name}).describe(scanner.State(), release)
	}
	for _, one := range scan.Standings {
		k := groupKey{namespace: one.Object.Namespace}
		if one.Release != nil {
			k = groupKey{one.Release.Namespace, one.Release.Name}
		}
		entry(k).add(one)
	}
	for _, problem := range scan.Problems {
		k := groupOf(problem.Release(), problem.Objects[0].Namespace)
		entry(k).Problems = append(entry(k).Problems, problem)
	}
	r := &Report{Releases: []Release{}}
	for _, err := range scan.Unread {
		r.Notes = append(r.Notes, err.Error())
	}
	for _, release := range found {
		r.Releases = append(r.Releases, *release)
	}
	slices.SortFunc(r.Releases, func(a, b Release) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	for _, record := range scan.Workloads {
		if len(record.Standings) > 0 {
			r.Workloads = append(r.Workloads, newWorkload(record, scanner.PodsUnread()))
		}
	}
	slices.SortStableFunc(r.Workloads, func(a, b Workload) int {
		return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	return r
}

// groupKey identifies a Release.
type groupKey struct{ namespace, name string }

// groupOf returns the key of a release, given as namespace/name, or else that of the namespace's
// entry without a name.
func groupOf(release, namespace string) groupKey {
	if namespace, name, ok := strings.Cut(release, "/"); ok {
		return groupKey{namespace, name}
	}
	return groupKey{namespace: namespace}
}

// workloadsByGroup returns the workloads of each Release.
func (r *Report) workloadsByGroup() map[groupKey][]Workload {
	groups := map[groupKey][]Workload{}
	for _, w := range r.Workloads {
		k := groupOf(w.Release, w.Object.Namespace)
		groups[k] = append(groups[k], w)
	}
	return groups
}

// ObjectFinding is a Finding about a workload or a release.
type ObjectFinding struct {
	Finding
	Object audit.Object
}

// Findings returns the findings about the release itself, and then those of the given workloads.
func (r *Release) Findings(workloads []Workload) (found []ObjectFinding) {
	own := map[review.Reason]bool{}
	for _, p := range r.Problems {
		if p.Workload == (audit.Object{}) {
			found, own[p.Reason] = append(found, ObjectFinding{Finding{p.Reason, p.Severity, p.Advice}, p.Objects[0]}), true
		}
	}
	for i := range workloads {
		for _, f := range workloads[i].Findings {
			if !own[f.Reason] {
				found = append(found, ObjectFinding{f, workloads[i].Object})
			}
		}
	}
	return found
}

func (r *Release) describe(s *state.State, release *lineage.Object) {
	class := policy.OfRelease(release)
	r.Class, r.Source = class.Class, class.Source
	if kind, name := release.Labels[lineage.LabelApplicationKind], release.Labels[lineage.LabelApplicationName]; kind != "" && name != "" {
		r.Application = kind + " " + name
	}
	if policy.Underived(release) {
		r.Underived, _ = audit.Underived(s, release)
	}
}

// verdictOrder lists the verdicts from best to worst.
var verdictOrder = []review.Kind{review.NotGoverned, review.Allowed, review.Warned, review.Denied, review.Unknown}

func worse(a, b review.Kind) review.Kind {
	return verdictOrder[max(slices.Index(verdictOrder, a), slices.Index(verdictOrder, b))]
}

// isSpared reports whether a Pod or template is admitted without a warning despite a violation.
func isSpared(s *audit.Standing) bool {
	return s.Verdict == review.Allowed && (s.Message != "" || s.Reason == review.Exempt)
}

func (r *Release) add(s *audit.Standing) {
	if s.Path == "" {
		r.Pods++
	}
	if s.Source != "" {
		at := slices.IndexFunc(r.OtherClasses, func(c OtherClass) bool { return c.Class == s.Class && c.Source == s.Source })
		if at < 0 {
			at, r.OtherClasses = len(r.OtherClasses), append(r.OtherClasses, OtherClass{Class: s.Class, Source: s.Source})
		}
		if s.Path == "" {
			r.OtherClasses[at].Pods++
		}
	}
	switch s.Verdict {
	case review.Denied:
		r.Denied++
	case review.Warned:
		r.Warned++
	case review.Unknown:
		r.Unknown++
	}
	if isSpared(s) {
		r.Spared++
	}
	if s.Outside {
		r.Outside++
	}
	r.Verdict = worse(r.Verdict, s.Verdict)
	r.standings = append(r.standings, s)
}

// isIncomplete reports whether the Pods, another input or a verdict is missing. It does not count the other resources
// that the user may not read, because a namespace's own users never may read them all. The notes name those.
func isIncomplete(scan *audit.Scan, podsUnread bool) bool {
	isFailure := func(err error) bool { return !apierrors.IsForbidden(err) }
	isUnknown := func(s *audit.Standing) bool {
		_, v := s.Review()
		return s.Verdict == review.Unknown && isFailure(v.Facts.Err)
	}
	return podsUnread || slices.ContainsFunc(scan.Unread, isFailure) || slices.ContainsFunc(scan.Standings, isUnknown)
}

func newPart(s *audit.Standing) Part {
	return Part{Object: s.Object, Path: s.Path, Node: s.Node, Class: s.Class, Verdict: s.Verdict, Reason: s.Reason, Outside: s.Outside, Message: s.Message,
		Workload: s.Workload.Object, ClassSource: s.Source, Injected: s.Injected, Outdated: s.Outdated}
}

// usesClass reports whether the release, or one of its Pods or templates, has a class.
func (r *Release) usesClass(class string) bool {
	return r.Class == class || slices.ContainsFunc(r.OtherClasses, func(c OtherClass) bool { return slices.Contains(strings.Split(c.Class, ","), class) })
}

// Filter selects releases and workloads. An empty field matches all.
type Filter struct {
	Class   string
	Verdict string
	Node    string // also lists each release's Pods on this node
}

// Validate checks the verdict.
func (f Filter) Validate() error {
	if f.Verdict != "" && !slices.Contains(verdictOrder, review.Kind(f.Verdict)) {
		return fmt.Errorf("--verdict %q is not one of %v", f.Verdict, verdictOrder)
	}
	return nil
}

// Filter returns a report with the matching releases and workloads. It does not modify r.
func (r *Report) Filter(f Filter) (*Report, error) {
	class, verdict, node := f.Class, review.Kind(f.Verdict), f.Node
	if err := f.Validate(); err != nil {
		return nil, err
	}
	chosen := *r
	chosen.Workloads = slices.DeleteFunc(slices.Clone(r.Workloads), func(w Workload) bool { return !w.Matches(f) })
	chosen.Releases = make([]Release, 0, len(r.Releases))
	for _, release := range r.Releases { // release is a copy, so appending parts does not modify r
		if class != "" && !release.usesClass(class) || verdict != "" && release.Verdict != verdict {
			continue
		}
		if node != "" {
			for _, s := range release.standings {
				if s.Node == node {
					release.Parts = append(release.Parts, newPart(s))
				}
			}
		}
		if node == "" || len(release.Parts) > 0 {
			chosen.Releases = append(chosen.Releases, release)
		}
	}
	return &chosen, nil
}

// detail returns a report for one release, listing each part with the lineage that trace returns. It
// returns false if the release does not exist.
func (r *Report) detail(namespace, name string, trace func(*audit.Standing) *lineagecmd.Report) (*Report, bool) {
	at := slices.IndexFunc(r.Releases, func(one Release) bool { return one.Namespace == namespace && one.Name == name })
	if at < 0 && name != "" { // it may deploy into this namespace from another one
		at = slices.IndexFunc(r.Releases, func(one Release) bool { return one.Name == name })
	}
	if at < 0 {
		return nil, false
	}
	one := r.Releases[at]
	one.Parts = tracedParts(one.standings, trace)
	return &Report{Namespace: r.Namespace, Releases: []Release{one}, Workloads: r.workloadsByGroup()[groupKey{one.Namespace, name}], Notes: r.Notes, incomplete: r.incomplete}, true
}

// workloadDetail returns a report for the workloads that are, or control, the object ref: one for each
// namespace that has such an object. Their releases list only the parts of those workloads.
func (r *Report) workloadDetail(ref source.ObjectRef, trace func(*audit.Standing) *lineagecmd.Report) (*Report, error) {
	found := &Report{Namespace: r.Namespace, Notes: r.Notes, incomplete: r.incomplete, byWorkload: true}
	groups := r.workloadsByGroup()
	for _, release := range r.Releases {
		for _, w := range groups[groupKey{release.Namespace, release.Name}] {
			if !w.includes(ref) {
				continue
			}
			found.Workloads = append(found.Workloads, w)
			release.Parts = append(release.Parts, tracedParts(w.standings, trace)...)
		}
		if len(release.Parts) > 0 {
			found.Releases = append(found.Releases, release)
		}
	}
	if len(found.Workloads) > 0 {
		return found, nil
	}
	where := "any namespace"
	if r.Namespace != "" {
		where = "namespace " + r.Namespace
	}
	return nil, errors.New(strings.Join(append([]string{fmt.Sprintf("workload %s not found in %s", ref, where)}, r.Notes...), "; "))
}

func tracedParts(standings []*audit.Standing, trace func(*audit.Standing) *lineagecmd.Report) (parts []Part) {
	for _, s := range standings {
		part := newPart(s)
		part.Lineage = trace(s)
		parts = append(parts, part)
	}
	return parts
}
