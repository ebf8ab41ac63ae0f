package ui

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/releases"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the web UI pages that list applications and show one application. An application
// is a HelmRelease, or a workload that belongs to none.

// applicationPath returns the path of a release's page. An empty name selects everything in the
// namespace that belongs to no release.
func applicationPath(namespace, name string) string {
	return path("applications", namespace, cmp.Or(name, releases.NoRelease))
}

// workloadPath returns the path of the page of a workload that belongs to no release.
func workloadPath(o audit.Object) string {
	return applicationPath(o.Namespace, "") + "?" + url.Values{"workload": {o.Kind + "/" + o.Name}}.Encode()
}

// classUse is a class that Pods have, and where it comes from.
type classUse struct {
	Names  []string
	Source string
}

var releaseSources = map[policy.Source]string{
	policy.Explicit: "the release", policy.Taken: "the release's valuesFrom", policy.Default: "the default class", policy.Parent: "the parent release",
}

// classUses returns the class of a release, and the classes that its Pods get from elsewhere.
// Without a release, each workload can have a source of its own, so only the names are returned.
func classUses(r *releases.Release) (uses []classUse) {
	if r.Name == "" && len(r.OtherClasses) > 0 {
		var names []string
		for _, other := range r.OtherClasses {
			names = append(names, splitClasses(other.Class)...)
		}
		slices.Sort(names)
		return []classUse{{Names: slices.Compact(names)}}
	}
	if r.Class != "" {
		uses = append(uses, classUse{[]string{r.Class}, releaseSources[r.Source]})
	}
	for _, other := range r.OtherClasses {
		uses = append(uses, classUse{splitClasses(other.Class), other.Source})
	}
	return uses
}

// shortSource removes the prefix of annotation keys from the source of a class.
func shortSource(source string) string {
	return strings.ReplaceAll(source, "affinity.cozystack.io/", "")
}

// splitClasses splits a list of classes as the reports join it.
func splitClasses(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

// applicationRow is a row in the list of applications: a release, a workload without a release, or
// the sum of all Pods in a namespace that have no release.
type applicationRow struct {
	Release  *releases.Release
	Workload *releases.Workload // nil unless the row is a workload of Release
}

type applicationsView struct {
	pages
	Rows                []applicationRow
	Releases, Workloads int
	Notes, Classes      []string
	Verdicts            []review.Kind
}

// releasesQuery lists the releases of a namespace, or with "" of all, that match filter.
func releasesQuery(namespace string, filter releases.Filter) query {
	q := query{Request: newRequest("releases", releases.Run, releases.Options{})}
	q.Namespace = namespace
	return withFilter(q, (*releases.Report).Filter, filter)
}

func releaseFilter(r *http.Request) releases.Filter {
	return releases.Filter{Class: r.FormValue("class"), Verdict: r.FormValue("verdict"), Node: r.FormValue("node")}
}

func queryApplications(r *http.Request) (query, error) {
	return releasesQuery(selectedNamespace(r), releaseFilter(r)), nil
}

func fillApplications(req *viewRequest, q query) (any, error) {
	found, err := read[releases.Report](req, q)
	if err != nil {
		return nil, err
	}
	whole, err := read[releases.Report](req, query{Request: q.Request})
	if err != nil {
		return nil, err
	}
	v, matches, classes := applicationsView{Notes: found.Notes, Verdicts: verdicts}, req.search(), map[string]bool{}
	for i := range found.Releases {
		if r := &found.Releases[i]; matches(r.Namespace+"/"+r.Name) || matches(r.Application) || r.HasPart(matches) {
			v.Rows = append(v.Rows, applicationRow{Release: r})
			v.Releases += min(len(r.Name), 1)
		}
	}
	for i := range whole.Releases { // a workload can match a filter that the sum of its namespace does not
		r := &whole.Releases[i]
		for _, use := range classUses(r) {
			for _, name := range use.Names {
				classes[name] = true
			}
		}
		if r.Name == "" {
			v.addWorkloads(r, releaseFilter(req.Request), matches)
		}
	}
	slices.SortStableFunc(v.Rows, func(a, b applicationRow) int {
		return cmp.Or(cmp.Compare(a.Release.Namespace, b.Release.Namespace), cmp.Compare(a.position(), b.position()))
	})
	v.Rows, v.pages = paginate(req, v.Rows)
	v.Classes = sortedKeys(classes)
	return &v, nil
}

// position orders the rows of a namespace: releases, workloads without a release, and their sum.
func (r *applicationRow) position() int {
	switch {
	case r.Release.Name != "":
		return 0
	case r.Workload != nil:
		return 1
	}
	return 2
}

// addWorkloads adds a row for each matching workload. A template has no node, so none matches that filter.
func (v *applicationsView) addWorkloads(r *releases.Release, f releases.Filter, matches func(string) bool) {
	workloads := r.Workloads()
	slices.SortStableFunc(workloads, func(a, b releases.Workload) int { return cmp.Compare(a.Object.Name, b.Object.Name) })
	for _, w := range workloads {
		if f.Node == "" && matches(r.Namespace+"/"+w.Object.Name) && (f.Verdict == "" || f.Verdict == string(w.Verdict)) &&
			(f.Class == "" || slices.Contains(splitClasses(w.Class), f.Class)) {
			v.Rows = append(v.Rows, applicationRow{r, &w})
			v.Workloads++
		}
	}
}

type applicationView struct {
	pages
	releases.Release
	Workload string // KIND/NAME, if the page shows only one workload
	State    chip
	Classes  []classUse
	Notes    []string
	Graph    graph
	Findings messageGroups
	Denial   *denials.Denial // the most recent one
}

func queryApplication(r *http.Request) (query, error) {
	q := query{Request: newRequest("releases", releases.Run, releases.Options{Name: r.PathValue("name")})}
	q.Namespace = r.PathValue("namespace")
	return q, nil
}

func fillApplication(req *viewRequest, q query) (any, error) {
	found, err := read[releases.Report](req, q)
	if err != nil {
		return nil, err
	}
	v := applicationView{Notes: slices.Clone(found.Notes), Workload: req.FormValue("workload")}
	if len(found.Releases) > 0 {
		v.Release = found.Releases[0]
	}
	v.State, v.Classes = releaseChip(&v.Release), classUses(&v.Release)
	if v.Workload != "" && !v.selectWorkload() {
		return nil, &httpError{http.StatusNotFound, fmt.Sprintf("%s not found in namespace %s", v.Workload, v.Namespace)}
	}
	v.setFindings()
	v.Graph = lineageGraph(v.Parts)
	recent, err := read[denials.Report](req, denialsQuery(v.Namespace))
	v.Notes = append(v.Notes, recent.Notes...)
	if at := slices.IndexFunc(recent.Denials, func(d denials.Denial) bool {
		return d.Release == v.Name && (v.Workload == "" || slices.Contains(d.Objects, v.Workload))
	}); at >= 0 {
		v.Denial = &recent.Denials[at]
	} else if err != nil {
		v.Notes = append(v.Notes, "Could not read recent denials: "+err.Error())
	}
	v.Parts, v.pages = paginate(req, v.Parts)
	return &v, nil
}

// selectWorkload keeps only the parts and problems of v.Workload and of the objects that it owns. It
// reports whether there are any.
func (v *applicationView) selectWorkload() bool {
	selected := func(kind, name string) bool { return kind+"/"+name == v.Workload }
	var parts []releases.Part
	objects := map[audit.Object]bool{}
	v.Classes = nil
	for i := range v.Parts {
		p := &v.Parts[i]
		owned := selected(p.Object.Kind, p.Object.Name)
		for _, branch := range branchesOf(p) {
			for _, hop := range branch.Hops {
				owned = owned || selected(hop.Kind, hop.Name)
			}
		}
		if !owned {
			continue
		}
		if state := partChip(p); len(parts) == 0 || severity(state) > severity(v.State) {
			v.State = state
		}
		if v.Classes == nil && p.Class != "" {
			v.Classes = []classUse{{splitClasses(p.Class), p.ClassSource}}
		}
		parts, objects[p.Object] = append(parts, *p), true
	}
	v.Parts = parts
	v.Problems = slices.DeleteFunc(slices.Clone(v.Problems), func(p audit.Problem) bool {
		return !slices.ContainsFunc(p.Objects, func(o audit.Object) bool { return objects[o] })
	})
	return len(parts) > 0
}

func severity(c chip) int { return slices.Index([]string{"", "kept", "warned", "denied"}, c.Kind) }

// setFindings lists the problems, and then the messages of the verdicts.
func (v *applicationView) setFindings() {
	name := func(o audit.Object) string { return o.Kind + " " + o.Name }
	for _, p := range v.Problems {
		v.Findings.add(chip{"warned", string(p.Reason)}, p.Message, output.MapSlice(p.Objects, name)...)
	}
	for i := range v.Parts {
		if p := &v.Parts[i]; p.Message != "" {
			v.Findings.add(partChip(p), p.Message, name(p.Object))
		}
	}
}
