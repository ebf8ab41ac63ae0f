package ui

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the web UI page that lists recent denials and warnings.

type denialsView struct {
	pages
	Sections []denialSection
	Notes    []string
}

type denialSection struct {
	Title  string
	Groups []denialGroup
}

// denialGroup is a cause with the denials that have it.
type denialGroup struct {
	Problem string
	Ways    []output.Way
	Denials denials.Group
	More    int // denials that Denials leaves out
}

// The indexes in denialSectionTitles. Each state has two sections: its denials at this index, and its warnings at
// the next.
const (
	currentSection  = 0
	unknownSection  = 2
	resolvedSection = 4
)

var denialSectionTitles = []string{
	"Current denials", "Current warnings",
	"Denials that may be current", "Warnings that may be current",
	"Resolved denials", "Resolved warnings",
}

// denialSectionOf returns the index of a denial's section in denialSectionTitles.
func denialSectionOf(d *denials.Denial) int {
	section := unknownSection
	switch d.State {
	case denials.Current:
		section = currentSection
	case denials.Resolved:
		section = resolvedSection
	}
	if d.Verdict == review.Warned {
		section++
	}
	return section
}

// denialPath returns the page of the release or workload of a denial, or "" if neither exists.
func denialPath(d *denials.Denial) string {
	switch {
	case d.ReleaseExists:
		return applicationPath(d.Namespace, d.Release)
	case d.Workload != nil:
		return recordPath(d.Workload)
	}
	return ""
}

// denialsQuery returns the query for the denials of a namespace. If namespace is "", it covers all namespaces.
func denialsQuery(namespace string) query {
	return queryIn(namespace, newRequest("denials", denials.Run, denials.Options{Evaluate: true}))
}

func queryDenials(req *viewRequest) (query, error) { return denialsQuery(req.namespace()), nil }

func fillDenials(req *viewRequest, q query) (any, error) {
	found, err := read[denials.Report](req, q)
	if err != nil {
		return nil, err
	}

	v := &denialsView{Notes: found.AllNotes()}
	matches := req.search()
	all := slices.DeleteFunc(slices.Clone(found.Denials), func(d denials.Denial) bool {
		return !matches(d.Namespace+"/"+d.Release) && !slices.ContainsFunc(d.Objects, matches)
	})
	shown, pageLinks := paginate(req, denials.GroupByCause(all))
	v.pages = pageLinks

	// The groups are in the order of the sections, so a new section starts wherever the title changes.
	for _, same := range shown {
		title := denialSectionTitles[denialSectionOf(&same[0])]
		if len(v.Sections) == 0 || v.Sections[len(v.Sections)-1].Title != title {
			v.Sections = append(v.Sections, denialSection{Title: title})
		}

		points := same.Points()
		group := denialGroup{Problem: points.Problem(), Ways: output.DescribeSharedWays(points.Members())}
		group.Denials, group.More = firstRows(same, pageSize)
		last := &v.Sections[len(v.Sections)-1]
		last.Groups = append(last.Groups, group)
	}
	return v, nil
}
