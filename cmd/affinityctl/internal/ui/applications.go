package ui

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file builds two pages from the report of "affinityctl workloads": the list of workloads (applicationsView), and
// the page of one HelmRelease (applicationView). An application is a HelmRelease with everything that it deploys. Each
// page has a query function, which turns the URL into a command, and a fill function, which turns the report into
// template data.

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
		names = append(names, w.Object.Namespace+"/"+w.Object.Name, w.Object.Kind+"/"+w.Object.Name, w.DeployedBy.String())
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

// podFilters has the values of the parameter "pods".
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

	matches := req.search()
	hasPods := podFilters[req.FormValue("pods")]
	v.Rows = slices.DeleteFunc(workloadRows(&whole, releaseFilter(req)), func(row workloadRow) bool {
		showsPods := hasPods == nil || row.Workload != nil && hasPods(row.Workload)
		return !showsPods || !row.hasName(matches)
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

// applicationView is the page of a HelmRelease, or of the workloads of a namespace that have none.
type applicationView struct {
	pages
	workloadRow // has only the Release, which is nil for a namespace
	Namespace   string
	Rows        []workloadRow // its workloads
	MoreRows    int
	Headline    output.Label
	Entries     []output.Entry
	Parts       []workloads.Part // its Pods and Pod templates
	Notes       []string
}

func queryApplication(req *viewRequest) (query, error) {
	return queryIn(req.PathValue("namespace"), newRequest("workloads", workloads.Run, workloads.Options{Name: "helmrelease/" + req.PathValue("name")})), nil
}

func fillApplication(req *viewRequest, q query) (any, error) {
	found, err := read[workloads.Report](req, q)
	if err != nil {
		return nil, err
	}

	answer := found.Answer()
	v := applicationView{Namespace: q.Namespace, Headline: answer.Headline, Entries: answer.Entries, Notes: found.Notes}
	if len(found.Releases) > 0 { // the query names one release, so the report has at most one
		release := &found.Releases[0]
		v.Parts = release.Parts
		if isHelmRelease(release) {
			v.Release = release
		}
	}

	found.Workloads, v.MoreRows = firstRows(found.Workloads, pageSize)
	v.Rows = workloadRows(&found, workloads.Filter{})
	v.Parts, v.pages = paginate(req, v.Parts)
	return &v, nil
}
