package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// releaseList is how HelmReleases, and what runs for them, stand to the policy; with its JSON.
type releaseList struct {
	Namespace string        `json:"namespace,omitempty"` // the one that was read; empty for all
	Releases  []releaseItem `json:"releases"`            // sorted by namespace and name
	Notes     []string      `json:"notes,omitempty"`     // what was not read

	incomplete bool // something was unread or had no verdict, before any filter was applied
}

// releaseItem is one of them; without a name, what leads to none in a namespace.
type releaseItem struct {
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
	Parts       []releasePart `json:"parts,omitempty"`

	all []*audit.Standing
}

// releasePart is a Pod or a Pod template of a release.
type releasePart struct {
	Object  audit.Object   `json:"object"`
	Path    string         `json:"path,omitempty"` // of the template
	Node    string         `json:"node,omitempty"`
	Class   string         `json:"class"`
	Verdict review.Kind    `json:"verdict"`
	Reason  review.Reason  `json:"reason,omitempty"`
	Outside bool           `json:"outside"`
	Message string         `json:"message,omitempty"`
	Lineage *lineageReport `json:"lineage,omitempty"` // where one release is asked about
}

// newReleaseList sorts what stands so by releases.
func newReleaseList(impact *audit.Impact, standings []audit.Standing) *releaseList {
	type key struct{ namespace, name string }
	at, found := map[key]*releaseItem{}, []*releaseItem{}
	of := func(k key) *releaseItem {
		if at[k] == nil {
			at[k] = &releaseItem{Namespace: k.namespace, Name: k.name}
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
	r := &releaseList{Releases: []releaseItem{}, Notes: impact.Notes()}
	for _, release := range found {
		r.Releases = append(r.Releases, *release)
	}
	slices.SortFunc(r.Releases, func(a, b releaseItem) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	return r
}

func (r *releaseItem) describe(s *state.State, release *lineage.Object) {
	class := policy.OfRelease(release)
	r.Class, r.Source = class.Class, class.Source
	if kind, name := release.Labels[lineage.LabelApplicationKind], release.Labels[lineage.LabelApplicationName]; kind != "" && name != "" {
		r.Application = kind + " " + name
	}
	if policy.Underived(release) {
		r.Underived, _ = audit.Underived(s, release)
	}
}

// ranks are the verdicts from the best to the worst.
var ranks = []review.Kind{review.NotGoverned, review.Allowed, review.Warned, review.Denied, review.Unknown}

func (r *releaseItem) add(s *audit.Standing) {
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
	r.Verdict = ranks[max(slices.Index(ranks, r.Verdict), slices.Index(ranks, s.Verdict))]
	r.all = append(r.all, s)
}

// told says whether all was read, and of all that was it could be told.
func (r *releaseList) told() bool {
	return len(r.Notes) == 0 && !slices.ContainsFunc(r.Releases, func(one releaseItem) bool { return one.Unknown > 0 })
}

func part(s *audit.Standing) releasePart {
	return releasePart{Object: s.Object, Path: s.Path, Node: s.Node, Class: s.Class, Verdict: s.Verdict, Reason: s.Reason, Outside: s.Outside, Message: s.Message}
}

// Choose is Filter for the web UI.
func (r *releaseList) Choose(flag func(name string) string) (output.Report, error) {
	return r.Filter(releaseFilter{Class: flag("class"), Verdict: flag("verdict"), Node: flag("node")})
}

// releaseFilter selects releases. An empty field matches all.
type releaseFilter struct {
	Class   string
	Verdict string
	Node    string // also lists each release's Pods on this node
}

// Filter returns a report with the matching releases. It does not modify r.
func (r *releaseList) Filter(f releaseFilter) (*releaseList, error) {
	class, verdict, node := f.Class, review.Kind(f.Verdict), f.Node
	if verdict != "" && !slices.Contains(ranks, verdict) {
		return nil, fmt.Errorf("--verdict %q is none of %v", verdict, ranks)
	}
	chosen := *r
	chosen.Releases = make([]releaseItem, 0, len(r.Releases))
	for _, release := range r.Releases { // a copy, whose parts are its own
		if class != "" && release.Class != class || verdict != "" && release.Verdict != verdict {
			continue
		}
		if node != "" {
			for _, s := range release.all {
				if s.Node == node {
					release.Parts = append(release.Parts, part(s))
				}
			}
		}
		if node == "" || len(release.Parts) > 0 {
			chosen.Releases = append(chosen.Releases, release)
		}
	}
	return &chosen, nil
}

// One gives a release by name with its parts, each with the way up that trace finds; false
// when there is none.
func (r *releaseList) One(namespace, name string, trace func(*audit.Standing) *lineageReport) (*releaseList, bool) {
	at := slices.IndexFunc(r.Releases, func(one releaseItem) bool { return one.Namespace == namespace && one.Name == name })
	if at < 0 {
		return nil, false
	}
	one := r.Releases[at]
	for _, s := range one.all {
		one.Parts = append(one.Parts, part(s))
		one.Parts[len(one.Parts)-1].Lineage = trace(s)
	}
	return &releaseList{Namespace: r.Namespace, Releases: []releaseItem{one}, Notes: r.Notes, incomplete: r.incomplete}, true
}
