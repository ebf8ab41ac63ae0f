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
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file builds two pages of the web UI: the list of workloads (applicationsView), and the page of one workload or
// HelmRelease (applicationView). An application is a HelmRelease with everything that it deploys. Each page has a query
// function, which turns the URL into a command, and a fill function, which turns the report into template data.

// applicationPath returns the path of a release's page. An empty name selects the workloads of the
// namespace that have no HelmRelease.
func applicationPath(namespace, name string) string {
	return path("applications", namespace, cmp.Or(name, workloads.NoRelease))
}

// workloadPath returns the path of a workload's page. release is namespace/name, or "".
func workloadPath(o inventory.Object, release string) string {
	_, name, _ := strings.Cut(release, "/")
	return applicationPath(o.Namespace, name) + "?" + url.Values{"workload": {kindAndName(o)}}.Encode()
}

// recordPath returns the path of a scanned workload's page, or "" if it has neither Pods nor a template, and so no page.
func recordPath(record *scan.WorkloadRecord) string {
	switch {
	case len(record.Results) == 0:
		return ""
	case record.Release == nil:
		return workloadPath(record.Object, "")
	}
	return workloadPath(record.Object, record.Release.Namespace+"/"+record.Release.Name)
}

func kindAndName(o inventory.Object) string { return o.Kind + "/" + o.Name }

// shortSource removes the prefix of annotation keys from the source of a class.
func shortSource(source string) string {
	return strings.ReplaceAll(source, "affinity.cozystack.io/", "")
}

// splitClasses splits a list of classes as the reports join it.
func splitClasses(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' })
}

// workloadRow is a row in a list of workloads. A HelmRelease without workloads has a row too.
type workloadRow struct {
	Workload *workloads.Workload // nil for a release without workloads
	Release  *workloads.Release  // nil for a workload without a HelmRelease
}

// Classes returns the classes of the workload, or else that of the release.
func (r workloadRow) Classes() []string {
	if r.Workload != nil {
		return r.Workload.Classes
	}
	return splitClasses(r.Release.Class)
}

// shownClasses returns the classes that the row shows, which may be a default that the workload only prefers.
func (r workloadRow) shownClasses() []string {
	if w := r.Workload; w != nil && len(w.Classes) == 0 && w.PreferredDefault != nil {
		return []string{w.PreferredDefault.Class}
	}
	return r.Classes()
}

// releaseSources describes each source of a release's class.
var releaseSources = map[policy.Source]string{
	policy.Explicit:       "the release",
	policy.FromValuesFrom: "the release's valuesFrom",
	policy.Default:        "the default class",
	policy.Parent:         "the parent release",
}

// ClassSource says where the classes come from.
func (r workloadRow) ClassSource() string {
	var sources []string
	hasClassOfRelease := r.Release != nil && slices.Contains(r.Classes(), r.Release.Class)
	if hasClassOfRelease && releaseSources[r.Release.Source] != "" {
		sources = append(sources, releaseSources[r.Release.Source])
	}
	if r.Workload != nil && r.Workload.ClassSource != "" {
		sources = append(sources, r.Workload.ClassSource)
	}
	return strings.Join(sources, ", ")
}

// hasName reports whether match accepts the name of the workload, of one of its Pods, or of what
// deployed it.
func (r workloadRow) hasName(match func(string) bool) bool {
	var names []string
	if w := r.Workload; w != nil {
		if w.HasPart(match) {
			return true
		}
		names = append(names, w.Object.Namespace+"/"+w.Object.Name, kindAndName(w.Object), w.DeployedBy.String())
	}
	if r.Release != nil {
		names = append(names, r.Release.Namespace+"/"+r.Release.Name, r.Release.Application)
	}
	return slices.ContainsFunc(names, match)
}

// workloadRows returns the workloads of an unfiltered report that match f, and then the matching
// releases that have no workload.
func workloadRows(report *workloads.Report, f workloads.Filter) (rows []workloadRow) {
	byName := map[string]*workloads.Release{}
	for i := range report.Releases {
		r := &report.Releases[i]
		byName[r.Namespace+"/"+r.Name] = r
	}

	hasWorkload := map[*workloads.Release]bool{}
	for i := range report.Workloads {
		w := &report.Workloads[i]
		release := byName[w.Release]
		hasWorkload[release] = true
		if w.Matches(f) {
			rows = append(rows, workloadRow{Workload: w, Release: release})
		}
	}

	// A release without workloads has no verdict and no node, so it can match only by its class.
	for i := range report.Releases {
		r := &report.Releases[i]
		isUnfiltered := f == workloads.Filter{}
		selectsOnlyItsClass := f == workloads.Filter{Class: r.Class}
		matches := isUnfiltered || selectsOnlyItsClass
		if isHelmRelease(r) && !hasWorkload[r] && matches {
			rows = append(rows, workloadRow{Release: r})
		}
	}
	return rows
}

// isHelmRelease reports whether an entry of a report is a real HelmRelease. The report also has entries without a
// name, which stand for the workloads that have no HelmRelease.
func isHelmRelease(r *workloads.Release) bool { return r.Name != "" }

// applicationsView is the page that lists the workloads.
type applicationsView struct {
	pages
	Rows            []workloadRow
	Workloads, Pods int
	Outside         int // Pods outside their class
	Headline        output.Label
	Empty           string // replaces the Headline if there are no Rows
	Notes           []string
}

// releasesQuery lists the releases and workloads of a namespace, or with "" of all.
func releasesQuery(namespace string) query {
	return queryIn(namespace, newRequest("workloads", workloads.Run, workloads.Options{}))
}

func releaseFilter(req *viewRequest) workloads.Filter {
	return workloads.Filter{Class: req.FormValue("class"), Verdict: req.FormValue("verdict"), Node: req.FormValue("node")}
}

// podFilters has the values of the parameter "pods". With them, each count of the overview has a list of its own.
var podFilters = map[string]func(*workloads.Workload) bool{
	"pending":     (*workloads.Workload).CountsAsPending,
	"not-pending": func(w *workloads.Workload) bool { return !w.CountsAsPending() },
	"outside":     func(w *workloads.Workload) bool { return w.CountOutside() > 0 },
}

func queryApplications(req *viewRequest) (query, error) {
	filter := releaseFilter(req)
	if err := filter.Validate(); err != nil {
		return query{}, invalidInput("%v", err)
	}
	if pods := req.FormValue("pods"); pods != "" && podFilters[pods] == nil {
		return query{}, invalidInput("pods %q is not one of %v", pods, sortedKeys(podFilters))
	}
	return withFilter(releasesQuery(req.namespace()), (*workloads.Report).Filter, filter), nil
}

func fillApplications(req *viewRequest, q query) (any, error) {
	whole, err := read[workloads.Report](req, releasesQuery(q.Namespace))
	if err != nil {
		return nil, err
	}
	v := applicationsView{Notes: whole.Notes, Empty: whole.DescribeEmpty()}

	selected := req.FormValue("class")
	matches := req.search()
	filter := releaseFilter(req)
	hasPods := podFilters[req.FormValue("pods")]
	filter.Class = "" // it would leave out the workloads that only prefer the class
	v.Rows = slices.DeleteFunc(workloadRows(&whole, filter), func(row workloadRow) bool {
		showsClass := selected == "" || slices.Contains(row.shownClasses(), selected)
		showsPods := hasPods == nil || row.Workload != nil && hasPods(row.Workload)
		return !showsClass || !showsPods || !row.hasName(matches)
	})

	// The headline is about what the page lists. whole is a copy of the cached report.
	whole.Workloads, whole.Releases = nil, nil
	for _, row := range v.Rows {
		if row.Release != nil {
			whole.Releases = append(whole.Releases, *row.Release)
		}
		if row.Workload != nil {
			whole.Workloads = append(whole.Workloads, *row.Workload)
			v.Pods += row.Workload.Pods
			v.Outside += row.Workload.CountOutside()
		}
	}
	v.Headline, v.Workloads = whole.Summary(), len(whole.Workloads)
	v.Rows, v.pages = paginate(req, v.Rows)
	return &v, nil
}

// applicationView is the page of one workload, of a HelmRelease, or of the workloads of a namespace
// that have no HelmRelease.
type applicationView struct {
	pages
	workloadRow // the subject; zero for a namespace
	Namespace   string
	Rows        []workloadRow // its workloads
	MoreRows    int
	Headline    output.Label
	Entries     []output.Entry
	Parts       []workloads.Part // its Pods and Pod templates
	Notes       []string
	Graph       graph
	Denial      *denials.Denial // the most recent one
}

func queryApplication(req *viewRequest) (query, error) {
	return queryIn(req.PathValue("namespace"), newRequest("workloads", workloads.Run, workloads.Options{Name: "helmrelease/" + req.PathValue("name")})), nil
}

func fillApplication(req *viewRequest, q query) (any, error) {
	found, err := read[workloads.Report](req, q)
	if err != nil {
		return nil, err
	}

	v := applicationView{Namespace: q.Namespace, Notes: slices.Clone(found.Notes)}
	// The query names one release, so the report has at most one.
	release := &workloads.Release{}
	if len(found.Releases) > 0 {
		release = &found.Releases[0]
	}
	v.Parts = release.Parts
	if isHelmRelease(release) {
		v.Release = release
	}

	// Narrow found, which is a copy of the cached report, to the workloads that the page shows.
	if selected := req.FormValue("workload"); selected != "" {
		if !v.selectWorkload(found.Workloads, selected) {
			return nil, &httpError{status: http.StatusNotFound, why: fmt.Sprintf("%s not found in namespace %s", selected, v.Namespace), missing: selected}
		}
		found.Workloads = []workloads.Workload{*v.Workload}
	}
	answer := found.Answer()
	v.Headline, v.Entries = answer.Headline, answer.Entries

	found.Workloads, v.MoreRows = firstRows(found.Workloads, pageSize)
	v.Rows = workloadRows(&found, workloads.Filter{})
	v.Graph = lineageGraph(v.Parts, req.nodePath)
	v.addLatestDenial(req, release.Name)
	v.Parts, v.pages = paginate(req, v.Parts)
	return &v, nil
}

// addLatestDenial adds the most recent denial of the selected workload, or else of the release. The
// page works without it, so a failure to read the denials is only a note.
func (v *applicationView) addLatestDenial(req *viewRequest, release string) {
	recent, err := read[denials.Report](req, denialsQuery(v.Namespace))
	if err != nil {
		v.Notes = append(v.Notes, "Could not read recent denials: "+forPage(err.Error()))
		return
	}
	v.Notes = append(v.Notes, recent.Notes...)

	at := slices.IndexFunc(recent.Denials, func(d denials.Denial) bool {
		if v.Workload != nil {
			return slices.Contains(d.Objects, kindAndName(v.Workload.Object))
		}
		return d.Release == release
	})
	if at >= 0 {
		v.Denial = &recent.Denials[at]
	}
}

// selectWorkload limits the page to the workload that is, or controls, the object KIND/NAME. It
// reports whether there is one.
func (v *applicationView) selectWorkload(all []workloads.Workload, selected string) bool {
	// If selected names a Pod or template, replace it with the name of its workload.
	if at := slices.IndexFunc(v.Parts, func(p workloads.Part) bool { return strings.EqualFold(kindAndName(p.Object), selected) }); at >= 0 {
		selected = kindAndName(v.Parts[at].Workload)
	}

	at := slices.IndexFunc(all, func(w workloads.Workload) bool { return strings.EqualFold(kindAndName(w.Object), selected) })
	if at < 0 {
		return false
	}
	v.Workload = &all[at]
	v.Parts = slices.DeleteFunc(slices.Clone(v.Parts), func(p workloads.Part) bool { return p.Workload != v.Workload.Object })
	return true
}
