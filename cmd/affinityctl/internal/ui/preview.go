package ui

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/preview"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file builds the web UI page that shows the nodes on which a Pod can be scheduled. The page has the answer of
// the command, and a table with a column for each Pod and a row for each node. In the report, an Item is one Pod. Its Matrix
// has a row for each node, its Candidates are the nodes on which it fits, and its Winner is the node that it would get.

const maxColumns = 8 // Pods shown in the table

// nodeRow is a row of the results table: each Pod's result on one node.
type nodeRow struct {
	Node  string
	Cells []cell
	rank  int64
}

type cell struct {
	Kind string // winner, running, fits or no; empty if the Pod was not evaluated on the node
	Heat int    // the score's colour level, from 1 to 5
	Text string
	Why  []string
	Fix  string
}

type previewView struct {
	answerView
	Columns   []preview.Item
	Rows      []nodeRow
	NodePages pages
	More      int // Pods that are not in the table
}

// These limits are far below the command's defaults, because the UI caches results and anyone who can send its user a
// link can trigger a preview.
const (
	maxPreviewEvaluations = 100_000   // Pods times nodes
	maxPreviewValues      = 1_000_000 // in the specs of all Pods; an environment variable has about three
)

// queryPreview asks where a manifest, or an existing Pod or Machine, could be scheduled.
func queryPreview(req *viewRequest) (query, error) {
	options := preview.Options{Explain: true, Profile: string(placement.KubeScheduler), MaxEvaluations: maxPreviewEvaluations, MaxValues: maxPreviewValues}
	hasManifest := req.field("manifest") != ""
	object := req.field("object")

	var stdin string
	switch {
	case object != "" && hasManifest:
		return query{}, invalidInput("Enter either a manifest or an existing object, not both. Clear one of them.")
	case object != "":
		ref, err := source.ParseObjectRef(object)
		if err != nil {
			return query{}, invalidInput("%v", err)
		}
		options.Object = &ref
	case hasManifest:
		options.Manifests = []string{"-"}
		stdin = req.FormValue("manifest")
	default:
		return query{}, nil // the form is empty
	}

	if text := req.field("replicas"); text != "" {
		replicas, err := strconv.Atoi(text)
		if err != nil {
			return query{}, invalidInput("replicas %q is not an integer", text)
		}
		options.Replicas = &replicas
	}

	q := query{Request: newRequest("preview", preview.Run, options), large: true}
	q.Namespace = req.namespace()
	q.Stdin = stdin
	return q, nil
}

func fillPreview(req *viewRequest, q query) (any, error) {
	if q.empty() {
		return &previewView{}, nil
	}
	report, err := read[preview.Report](req, q)
	if err != nil {
		return nil, err
	}
	subject := "Preview of " + cmp.Or(req.field("object"), describeManifest(q.Stdin))
	v := &previewView{answerView: newAnswerView(req, subject, report.Answer())}

	// The table has a row for each node, and a column for each Pod that would be created. It has room only for some, so
	// it starts with those that fail.
	pods := slices.DeleteFunc(slices.Clone(report.Items), func(item preview.Item) bool { return item.IsWorkload || item.Rejected != "" })
	worstFirst := []placement.Verdict{placement.Unsatisfiable, placement.NoCapacity, placement.MayFit, placement.Fits}
	slices.SortStableFunc(pods, func(a, b preview.Item) int {
		return slices.Index(worstFirst, a.Verdict) - slices.Index(worstFirst, b.Verdict)
	})
	v.Columns, v.More = firstRows(pods, maxColumns)
	v.Rows, v.NodePages = paginateBy(req, "node-page", pageSize, rankedRows(v.Columns))
	for n := range v.Rows {
		v.Rows[n].Cells = make([]cell, len(v.Columns))
	}
	for i := range v.Columns {
		fillColumn(&v.Columns[i], v.Rows, i)
	}
	return v, nil
}

// winnerRank outweighs any sum of scores, so that the nodes that would be chosen come first.
const winnerRank = 1 << 32

// rankedRows returns a row without cells for each node, with the best nodes first.
func rankedRows(items []preview.Item) (rows []nodeRow) {
	index := map[string]int{} // in rows, by node
	for i := range items {
		item := &items[i]
		for _, row := range item.Matrix {
			if _, known := index[row.Node]; !known {
				index[row.Node] = len(rows)
				rows = append(rows, nodeRow{Node: row.Node})
			}
		}

		for _, candidate := range item.Candidates {
			if n, known := index[candidate.Node]; known {
				rows[n].rank += 1 + candidate.Score // a score of 0 is still better than not fitting
			}
		}
		if n, known := index[item.Winner]; known {
			rows[n].rank += winnerRank
		}
	}

	slices.SortStableFunc(rows, func(a, b nodeRow) int { return cmp.Compare(b.rank, a.rank) })
	return rows
}

// fillColumn fills in one Pod's cell in each of the rows.
func fillColumn(item *preview.Item, rows []nodeRow, column int) {
	cells := map[string]*cell{} // by node; only those on this page
	for n := range rows {
		cells[rows[n].Node] = &rows[n].Cells[column]
	}

	// Start with every node ruled out, for the reasons that it has.
	for _, row := range item.Matrix {
		c := cells[row.Node]
		if c == nil {
			continue
		}
		*c = cell{Kind: "no", Fix: row.Fix}
		for _, stage := range item.Stages {
			if reason, fails := row.Reasons[stage.Stage]; fails {
				c.Text = cmp.Or(c.Text, strings.ReplaceAll(stage.Stage, "_", " ")) // the cell names only the first stage
				c.Why = append(c.Why, reason)
			}
		}
	}

	// Mark the candidates, with a heat from 1 for the worst score to 5 for the best.
	worst, best := int64(math.MaxInt64), int64(math.MinInt64)
	for _, candidate := range item.Candidates {
		worst = min(worst, candidate.Score)
		best = max(best, candidate.Score)
	}
	for _, candidate := range item.Candidates {
		if c := cells[candidate.Node]; c != nil {
			c.Kind = "fits"
			c.Text = strconv.FormatInt(candidate.Score, 10)
			scoreRange := max(best-worst, 1) // avoids a division by zero if all scores are equal
			stepsBelowBest := int(4 * (best - candidate.Score) / scoreRange)
			c.Heat = 5 - stepsBelowBest
		}
	}

	winner := cells[item.Winner]
	if winner == nil {
		return
	}
	if item.Running {
		*winner = cell{Kind: "running", Text: "keeps running"}
	} else {
		winner.Kind, winner.Text = "winner", winner.Text+item.DescribeTie()
	}
}
