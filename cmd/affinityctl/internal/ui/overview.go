package ui

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the start page of the web UI from the report of "affinityctl status".

const (
	maxOverviewRows = 20 // blocked workloads, and other findings
	maxClassTiles   = 24 // nodes shown for one class
)

type overviewView struct {
	status.Report
	links
	Evaluated                              bool // Pods and Blocked are meaningful
	Workloads                              int
	Counts                                 []verdictCount
	Stopped                                []status.Finding // about Pending or denied Pods, except the entries of Blocked
	Findings                               []status.Finding // all others
	MoreBlocked, MoreStopped, MoreFindings int
	Map                                    []classCard
	Notes                                  []string // why the map has no nodes
}

type verdictCount struct {
	chip
	Verdict   review.Kind
	Workloads int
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
	return queryIn(namespace, newRequest(statusCommand, status.Run, status.Options{NoDryRun: true}))
}

const statusCommand = "status"

func queryStatus(r *http.Request) (query, error) { return statusQuery(selectedNamespace(r)), nil }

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
	// setFindings needs the whole list of blocked workloads, so the lists are shortened only afterwards.
	v.setFindings()
	v.Blocked, v.MoreBlocked = firstRows(v.Blocked, maxOverviewRows)
	v.Stopped, v.MoreStopped = firstRows(v.Stopped, maxOverviewRows)
	v.Findings, v.MoreFindings = firstRows(v.Findings, maxOverviewRows)

	shown := shownFixes{}
	for i := range v.Blocked {
		shown.omitRepeated(v.Blocked[i].Object, v.Blocked[i].Fixes)
	}
	for _, list := range [][]status.Finding{v.Stopped, v.Findings} {
		for i, f := range list {
			list[i].Fixes = shown.omitRepeated(f.Workload, f.Fixes)
		}
	}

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

// setCounts adds a chip with the number of workloads for each verdict, and sums them in Workloads.
func (v *overviewView) setCounts() {
	v.Workloads = v.WorkloadsPending
	for _, verdict := range verdicts {
		count := verdictCount{verdictChip(verdict), verdict, v.WorkloadsByVerdict[verdict]}
		v.Workloads += count.Workloads
		// The Kind of a chip is its colour. Without one, "0 Denied" does not look like an alarm.
		if count.Workloads == 0 {
			count.Kind = ""
		}
		v.Counts = append(v.Counts, count)
	}
}

// setFindings lists the findings that need attention, worst first. It leaves out a finding that repeats an entry
// of Blocked, which has its own table. A note is listed only if its workload does not run, because it may then
// explain why.
func (v *overviewView) setFindings() {
	type key struct {
		audit.Object
		reason string
	}
	blocked := map[key]bool{}
	for i := range v.Blocked {
		blocked[key{v.Blocked[i].Object, string(v.Blocked[i].Reason)}] = true
	}

	isStopped := v.StoppedFilter()
	byResult := map[status.Result][]status.Finding{}
	for _, c := range v.Checks {
		for _, f := range c.Findings {
			// This page does not show the names of the checks. A finding that only repeats the summary of its check,
			// such as "none is governed", makes no sense without that name, so add it.
			if f.Message == c.Summary {
				f.Problem = c.Name + ": " + f.Problem
			}
			switch {
			case f.Object != nil && blocked[key{*f.Object, f.Reason}]:
			case isStopped(f):
				v.Stopped = append(v.Stopped, f)
			default:
				byResult[f.Result] = append(byResult[f.Result], f)
			}
		}
	}
	v.Findings = slices.Concat(byResult[status.Problem], byResult[status.Unknown], byResult[status.Warning])

	isTroubled := map[audit.Object]bool{}
	for _, w := range v.Conclusions {
		isTroubled[w.Object] = w.Result != audit.ResultRuns
	}
	for _, f := range byResult[status.Note] {
		if isTroubled[f.Workload] {
			v.Findings = append(v.Findings, f)
		}
	}
}

// StoppedChip returns the chip for an entry of Stopped. A note about Pods that find no node shows their state.
func (v *overviewView) StoppedChip(f status.Finding) chip {
	isPending := func(w conclusion.Workload) bool { return w.Object == f.Workload && isPendingNow(w.Conclusion) }
	if f.Result == status.Note && slices.ContainsFunc(v.Conclusions, isPending) {
		return chip{"denied", "Pending"}
	}
	return resultChip(f.Result)
}

// PathOf returns the path of a workload's page, or "" if the object is not a workload of the report.
func (v *overviewView) PathOf(workload audit.Object) string {
	at := slices.IndexFunc(v.Records, func(r *audit.WorkloadRecord) bool { return r.Object == workload })
	if at < 0 {
		return ""
	}
	if release := v.Records[at].Release; release != nil {
		return workloadPath(workload, release.Namespace+"/"+release.Name)
	}
	return workloadPath(workload, "")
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
	switch {
	case n.Ready != "True":
		t.State = "not ready"
	case !n.Schedulable:
		t.State = "cordoned"
	}
	return t
}

// resultChip returns the chip for the result of a check. Only OK is green.
func resultChip(result status.Result) chip {
	// The Kind of a chip is its colour, which is named after the verdict that has it.
	kinds := map[status.Result]string{status.OK: "kept", status.Warning: "warned", status.Unknown: "denied", status.Problem: "denied"}
	return chip{kinds[result], string(result)}
}
