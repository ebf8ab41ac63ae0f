package releases

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is how HelmReleases, and what runs for them, stand to the policy; with its JSON.
type Report struct {
	Namespace string    `json:"namespace,omitempty"` // the one that was read; empty for all
	Releases  []Release `json:"releases"`            // sorted by namespace and name
	Notes     []string  `json:"notes,omitempty"`     // what was not read

	incomplete bool // something was unread or had no verdict, before any filter was applied
}

// Release is one of them; without a name, what leads to none in a namespace.
type Release struct {
	Namespace   string        `json:"namespace"`
	Name        string        `json:"name"`
	Application string        `json:"application,omitempty"` // kind and name of what it stands for
	Class       string        `json:"class"`
	Source      policy.Source `json:"source"`              // explicit, default or parent; empty without a class
	Underived   string        `json:"underived,omitempty"` // why it was not given the class that it names
	Verdict     review.Kind   `json:"verdict"`             // the worst of its Pods and Pod templates; empty where none was found
	Pods        int           `json:"pods"`
	Denied      int           `json:"denied"`  // Pods and templates that would be refused now
	Warned      int           `json:"warned"`  // the same of warnings
	Spared      int           `json:"spared"`  // that break their class and are let in: in mode audit, by an exemption, or with scheduling gates
	Unknown     int           `json:"unknown"` // of which it could not be told
	Outside     int           `json:"outside"` // Pods on a node outside their class
	Parts       []Part        `json:"parts,omitempty"`

	standings []*audit.Standing
}

// Part is a Pod or a Pod template of a release.
type Part struct {
	Object  audit.Object       `json:"object"`
	Path    string             `json:"path,omitempty"` // of the template
	Node    string             `json:"node,omitempty"`
	Class   string             `json:"class"`
	Verdict review.Kind        `json:"verdict"`
	Reason  review.Reason      `json:"reason,omitempty"`
	Outside bool               `json:"outside"`
	Message string             `json:"message,omitempty"`
	Lineage *lineagecmd.Report `json:"lineage,omitempty"` // where one release is asked about
}

// newReport sorts what stands so by releases.
func newReport(impact *audit.Impact, standings []audit.Standing) *Report {
	type key struct{ namespace, name string }
	at, found := map[key]*Release{}, []*Release{}
	of := func(k key) *Release {
		if at[k] == nil {
			at[k] = &Release{Namespace: k.namespace, Name: k.name}
			found = append(found, at[k])
		}
		return at[k]
	}
	for _, release := range impact.Releases() {
		of(key{release.Namespace, release.Name}).describe(impact.State(), release)
	}
	for i := range standings {
		one, k := &standings[i], key{namespace: standings[i].Object.Namespace}
		if one.Release != nil {
			k = key{one.Release.Namespace, one.Release.Name}
		}
		of(k).add(one)
	}
	r := &Report{Releases: []Release{}, Notes: impact.Notes()}
	for _, release := range found {
		r.Releases = append(r.Releases, *release)
	}
	slices.SortFunc(r.Releases, func(a, b Release) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return r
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

// verdictOrder are the verdicts from the best to the worst.
var verdictOrder = []review.Kind{review.NotGoverned, review.Allowed, review.Warned, review.Denied, review.Unknown}

func (r *Release) add(s *audit.Standing) {
	if s.Path == "" {
		r.Pods++
	}
	switch s.Verdict {
	case review.Denied:
		r.Denied++
	case review.Warned:
		r.Warned++
	case review.Unknown:
		r.Unknown++
	case review.Allowed:
		if s.Message != "" || s.Reason == review.Exempt {
			r.Spared++
		}
	}
	if s.Outside {
		r.Outside++
	}
	r.Verdict = verdictOrder[max(slices.Index(verdictOrder, r.Verdict), slices.Index(verdictOrder, s.Verdict))]
	r.standings = append(r.standings, s)
}

// complete says whether all was read, and of all that was it could be told.
func (r *Report) complete() bool {
	return len(r.Notes) == 0 && !slices.ContainsFunc(r.Releases, func(one Release) bool { return one.Unknown > 0 })
}

func newPart(s *audit.Standing) Part {
	return Part{Object: s.Object, Path: s.Path, Node: s.Node, Class: s.Class, Verdict: s.Verdict, Reason: s.Reason, Outside: s.Outside, Message: s.Message}
}

// Filter selects releases. An empty field matches all.
type Filter struct {
	Class   string
	Verdict string
	Node    string // also lists each release's Pods on this node
}

// Filter returns a report with the matching releases. It does not modify r.
func (r *Report) Filter(f Filter) (*Report, error) {
	class, verdict, node := f.Class, review.Kind(f.Verdict), f.Node
	if verdict != "" && !slices.Contains(verdictOrder, verdict) {
		return nil, fmt.Errorf("--verdict %q is not one of %v", verdict, verdictOrder)
	}
	chosen := *r
	chosen.Releases = make([]Release, 0, len(r.Releases))
	for _, release := range r.Releases { // a copy, whose parts are its own
		if class != "" && release.Class != class || verdict != "" && release.Verdict != verdict {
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

// detail gives a release by name with its parts, each with the way up that trace finds; false
// when there is none.
func (r *Report) detail(namespace, name string, trace func(*audit.Standing) *lineagecmd.Report) (*Report, bool) {
	at := slices.IndexFunc(r.Releases, func(one Release) bool { return one.Namespace == namespace && one.Name == name })
	if at < 0 {
		return nil, false
	}
	one := r.Releases[at]
	for _, s := range one.standings {
		one.Parts = append(one.Parts, newPart(s))
		one.Parts[len(one.Parts)-1].Lineage = trace(s)
	}
	return &Report{Namespace: r.Namespace, Releases: []Release{one}, Notes: r.Notes, incomplete: r.incomplete}, true
}
