package ui

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the start page of the web UI from the report of "affinityctl status".

const (
	maxOverviewRows = 20 // causes in each list
	maxClassTiles   = 24 // nodes shown for one class
)

// verdicts lists the verdicts in the order of the overview and the filters.
var verdicts = []review.Kind{review.Allowed, review.Warned, review.Denied, review.Unknown, review.NotGoverned}

type overviewView struct {
	status.Report
	links
	Evaluated                 bool // Pods and Blocked are meaningful
	Workloads                 int
	Counts                    []count
	Stopped                   []cause // about Pending or denied Pods
	Findings                  []cause // all others
	MoreStopped, MoreFindings int
	Map                       []classCard
	Notes                     []string // why the map has no nodes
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

// count is a number of workloads or Pods.
type count struct {
	output.Label
	Number int
	Path   string // lists what was counted; empty if Number is 0
}

// classCard is a class on the map, with its fullest nodes.
type classCard struct {
	class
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

// evaluated reports whether status read the policy and the workloads. It does not if the server is
// not installed, or if the policy is unreadable. The report has no field for that: the check "workloads" is
// then absent, or is Unknown without any finding.
func evaluated(report *status.Report) bool {
	return slices.ContainsFunc(report.Checks, func(c status.Check) bool {
		return c.Name == "workloads" && (c.Result != status.Unknown || len(c.Findings) > 0)
	})
}

// fillOverview builds the four parts of the page: the counts by verdict, the blocked workloads, the other findings
// and the map of classes.
func fillOverview(req *viewRequest, q query) (any, error) {
	report, err := read[status.Report](req, q)
	if err != nil {
		return nil, err
	}

	v := &overviewView{Report: report, links: req.links(), Evaluated: evaluated(&report)}
	v.setCounts()
	v.setCauses()
	v.Stopped, v.MoreStopped = firstRows(v.Stopped, maxOverviewRows)
	v.Findings, v.MoreFindings = firstRows(v.Findings, maxOverviewRows)

	if v.Evaluated {
		var all []nodes.Node
		all, v.Notes = readNodes(req)
		v.setMap(all)
	}
	return v, nil
}

// firstRows returns at most limit rows, and the number of rows that it left out.
func firstRows[T any](all []T, limit int) ([]T, int) {
	return all[:min(len(all), limit)], max(0, len(all)-limit)
}

// setCounts counts the workloads by verdict, and sums them in Workloads. It adds the counts of what is pending or
// outside its class, unless they are 0.
func (v *overviewView) setCounts() {
	list := links{at: &url.URL{Path: "/applications"}}
	add := func(label output.Label, number int, filter ...string) {
		if number == 0 { // without a colour, "0 Denied" does not look like an alarm
			v.Counts = append(v.Counts, count{Label: output.Label{Severity: output.Harmless, Text: label.Text}})
			return
		}
		v.Counts = append(v.Counts, count{label, number, list.With(append(filter, "namespace", v.Namespace)...)})
	}

	v.Workloads = v.WorkloadsPending
	for _, verdict := range verdicts {
		pods := ""
		if v.WorkloadsPending > 0 && verdict != review.Denied {
			pods = "not-pending" // the others have a count of their own
		}
		add(conclusion.VerdictLabel(verdict), v.WorkloadsByVerdict[verdict], "verdict", string(verdict), "pods", pods)
		v.Workloads += v.WorkloadsByVerdict[verdict]
	}

	if v.WorkloadsPending > 0 {
		add(output.Label{Severity: output.Blocking, Text: "with Pending Pods"}, v.WorkloadsPending, "pods", "pending")
	}
	if v.Pods.Outside > 0 {
		text := "Pods outside their class"
		if v.Pods.Outside == 1 {
			text = "Pod outside its class"
		}
		add(output.Label{Severity: output.Uncertain, Text: text}, v.Pods.Outside, "pods", "outside")
	}
}

// setCauses sorts the entries of the report into those of stopped workloads, and the rest.
func (v *overviewView) setCauses() {
	paths := map[inventory.Object]string{}
	for _, record := range v.Records {
		paths[record.Object] = recordPath(record)
	}

	for _, e := range v.Entries() {
		c := cause{Entry: e.Describe()}
		if explanation := explainForbidden(e.Message); explanation != "" && !e.IsConclusion {
			c.Heading = string(e.Result) + ": " + explanation
		}
		for _, point := range e.Group {
			if path := paths[point.Object]; path != "" {
				c.Workloads = append(c.Workloads, workloadLink{point.Object, path})
			}
		}
		c.Workloads, c.More = firstRows(c.Workloads, output.MaxListed)

		switch {
		case e.IsStopped:
			v.Stopped = append(v.Stopped, c)
		case e.Result != status.NotChecked: // the table of checks has those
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

		card := classCard{class: newClass(c, byClass[c.Name])}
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
