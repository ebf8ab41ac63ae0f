package ui

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file builds the web UI page that lists recent denials and warnings.

type denialsView struct {
	pages
	Sections []denialSection
	Notes    []string
	Empty    string // replaces the Sections if there are none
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

func queryDenials(req *viewRequest) (query, error) {
	return queryIn(req.namespace(), newRequest("denials", denials.Run, denials.Options{Evaluate: true})), nil
}

// denialNames returns the names by which a search finds a denial: NAMESPACE/NAME and KIND/NAME.
func denialNames(d *denials.Denial) []string {
	names := append([]string{d.Namespace + "/" + d.Release}, d.Objects...)
	for _, object := range d.Objects {
		_, name, _ := strings.Cut(object, "/")
		names = append(names, d.Namespace+"/"+name)
	}
	return names
}

func fillDenials(req *viewRequest, q query) (any, error) {
	found, err := read[denials.Report](req, q)
	if err != nil {
		return nil, err
	}

	v := &denialsView{Notes: found.AllNotes(), Empty: found.DescribeEmpty()}
	matches := req.search()
	all := slices.DeleteFunc(slices.Clone(found.Denials), func(d denials.Denial) bool { return !slices.ContainsFunc(denialNames(&d), matches) })
	shown, pageLinks := paginate(req, denials.GroupByCause(all))
	v.pages = pageLinks

	// The groups are in the order of the sections, so a new section starts wherever the title changes.
	for _, same := range shown {
		title := same.Title()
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
