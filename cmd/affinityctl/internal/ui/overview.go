package ui

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the start page of the web UI from the report of "affinityctl status".

const (
	maxOverviewRows = 40 // causes on one page
	maxClassTiles   = 24 // nodes shown for one class
)

// verdicts lists the verdicts in the order of the filter.
var verdicts = []review.Kind{review.Allowed, review.Warned, review.Denied, review.Unknown, review.NotGoverned}

type overviewView struct {
	*status.Report
	pages
	Stopped  []cause // about Pending or denied Pods
	Findings []cause // all others
	Map      []classCard
	Notes    []string // why the map has no nodes
}

// cause is an entry of the report, with links to the workloads that it hits.
type cause struct {
	output.Entry
	Workloads []workloadLink
	More      int // workloads without a link
}

type workloadLink struct {
	inventory.Object
	Path string
}

// classCard is a class on the map, with its fullest nodes.
type classCard struct {
	*describe.Class
	Tiles []nodeTile
	More  int // usable nodes without a tile
	// Tainted counts the nodes that have a taint which the class does not tolerate. They get no tile.
	Tainted int
}

// nodeTile is a node on the map. Its bar is that of its fullest resource.
type nodeTile struct {
	Node, State string // State is empty if the node is ready and not cordoned
	Bar         bar
}

// statusQuery checks a namespace, or with "" all. It sends no dry run, because the server would log a
// denial on every refresh.
func statusQuery(namespace string) query {
	return queryIn(namespace, newRequest("status", status.Run, status.Options{NoDryRun: true}))
}

func queryStatus(req *viewRequest) (query, error) { return statusQuery(req.namespace()), nil }

func fillOverview(req *viewRequest, q query) (any, error) {
	report, err := read[status.Report](req, q)
	if err != nil {
		return nil, err
	}

	v := &overviewView{Report: &report}
	v.setCauses(req)
	if report.IsEvaluated() {
		var all []nodes.Node
		all, v.Notes = readNodes(req)
		v.setMap(all)
	}
	return v, nil
}

// setCauses sorts one page of the report's entries into those of stopped workloads, and the rest.
func (v *overviewView) setCauses(req *viewRequest) {
	records := map[inventory.Object]*scan.WorkloadRecord{}
	for _, record := range v.Records {
		records[record.Object] = record
	}

	isUnchecked := func(e status.Entry) bool { return e.Result == status.NotChecked && !e.IsStopped } // the table of checks has those
	var entries []status.Entry
	entries, v.pages = paginateBy(req, "page", maxOverviewRows, slices.DeleteFunc(v.Entries(), isUnchecked))

	for _, e := range entries {
		c := cause{Entry: e.Describe()}
		if explanation := explainForbidden(e.Message); explanation != "" && !e.IsConclusion {
			c.Heading = string(e.Result) + ": " + explanation
		}
		for _, point := range e.Group {
			if record := records[point.Object]; record != nil && req.recordPath(record) != "" {
				c.Workloads = append(c.Workloads, workloadLink{point.Object, req.recordPath(record)})
			}
		}
		c.Workloads, c.More = firstRows(c.Workloads, output.MaxListed)

		if e.IsStopped {
			v.Stopped = append(v.Stopped, c)
		} else {
			v.Findings = append(v.Findings, c)
		}
	}
}

// setMap adds a card for each class. If the page shows one namespace, it adds only the classes that the
// namespace may use.
func (v *overviewView) setMap(all []nodes.Node) {
	byClass := map[string][]nodes.Node{}
	for i := range all {
		for _, name := range all[i].Classes {
			byClass[name] = append(byClass[name], all[i])
		}
	}

	for _, c := range v.Classes {
		if slices.Contains(v.ClosedClasses, c.Name) {
			continue
		}

		card := classCard{Class: &c}
		tiles := output.MapSlice(byClass[c.Name], newNodeTile)
		// A node that is cordoned or not ready keeps its tile, which shows that state.
		tiles = slices.DeleteFunc(tiles, func(t nodeTile) bool { return c.Unusable[t.Node] && t.State == "" })
		card.Tainted = len(byClass[c.Name]) - len(tiles)

		// If some nodes must be left out, keep the fullest. Otherwise keep the order of the list.
		if len(tiles) > maxClassTiles {
			slices.SortStableFunc(tiles, func(a, b nodeTile) int { return cmp.Compare(b.Bar.Percent, a.Bar.Percent) })
		}
		card.Tiles, card.More = firstRows(tiles, maxClassTiles)
		v.Map = append(v.Map, card)
	}
}

func newNodeTile(n nodes.Node) nodeTile {
	t := nodeTile{Node: n.Name}
	if bars := nodeBars(&n); len(bars) > 0 {
		t.Bar = slices.MaxFunc(bars, func(a, b bar) int { return cmp.Compare(a.Percent, b.Percent) })
		t.Bar.Name = t.Bar.Name[strings.LastIndex(t.Bar.Name, "/")+1:] // a tile has no room for a domain
	}
	states := n.States()
	if at := slices.IndexFunc(states, func(state output.Label) bool { return state.Severity < output.Harmless }); at >= 0 {
		t.State = states[at].Text
	}
	return t
}
