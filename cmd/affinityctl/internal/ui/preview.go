package ui

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// previewReport is what the page reads of affinityctl preview --explain.
type previewReport struct {
	Items []previewItem
	Notes []string
}

type previewItem struct {
	Object                     object
	Verdict, Shortfall, Winner string
	CandidateCount             int
	Reasons                    []string
	Candidates                 []struct {
		Node  string
		Score int64
	}
	Matrix []struct {
		Node    string
		Reasons map[string]string
		Fix     string
	}
}

// State is the verdict as people say it.
func (i *previewItem) State() chip {
	switch i.Verdict {
	case "Fits":
		return chip{"kept", "fits"}
	case "MayFit":
		return chip{"warned", "may fit"}
	case "NoCapacity":
		return chip{"warned", "no room now"}
	}
	return chip{"denied", "fits nowhere"}
}

// Fixes are the single changes by which a node would take the Pod, with the nodes of each.
func (i *previewItem) Fixes() []string {
	nodes, order := map[string][]string{}, []string{}
	for _, row := range i.Matrix {
		if row.Fix == "" {
			continue
		}
		if nodes[row.Fix] == nil {
			order = append(order, row.Fix)
		}
		nodes[row.Fix] = append(nodes[row.Fix], row.Node)
	}
	var said []string
	for _, fix := range order[:min(len(order), mostFixes)] {
		few := nodes[fix][:min(len(nodes[fix]), 3)]
		text := fix + ": " + strings.Join(few, ", ")
		if more := len(nodes[fix]) - len(few); more > 0 {
			text += fmt.Sprintf(" and %d more", more)
		}
		said = append(said, text)
	}
	return said
}

const (
	mostFixes   = 5
	mostColumns = 8 // Pods in the matrix
)

// nodeRow is a row of the matrix: how each Pod fares on a node.
type nodeRow struct {
	Node  string
	Cells []cell
	rank  int64
}

type cell struct {
	Pod    string
	Kind   string // winner, fits or no
	Heat   int    // of a score, 1 to 5
	Text   string
	Why    []string
	Fix    string
	Number int // of the column
}

type previewView struct {
	previewReport
	pages
	Rows             []nodeRow
	More             int // Pods without a column
	Manifest, Object string
	Asked            bool
}

// askPreview asks about a manifest, or about what is there.
func askPreview(r *http.Request, q question) (question, error) {
	manifest, object := r.FormValue("manifest"), strings.TrimSpace(r.FormValue("object"))
	verb := slices.Clone(q.verb)
	if replicas := r.FormValue("replicas"); replicas != "" {
		verb = append(verb, "--replicas="+replicas)
	}
	if namespace := strings.TrimSpace(r.FormValue("namespace")); namespace != "" {
		verb = append(verb, "--namespace="+namespace)
	}
	switch {
	case object != "":
		q.verb = append(verb, "--", object)
	case strings.TrimSpace(manifest) != "":
		q.verb, q.stdin = append(verb, "--filename=-"), manifest
	default:
		q.verb = nil
	}
	return q, nil
}

func fillPreview(l *look, q question) (any, error) {
	v := &previewView{Manifest: l.manifest(), Object: l.FormValue("object"), Asked: len(q.verb) > 0, pages: pages{links: links{l.URL}}}
	if !v.Asked {
		return v, nil
	}
	var err error
	if v.previewReport, err = read[previewReport](l, q); err != nil {
		return nil, err
	}
	columns := v.Items[:min(len(v.Items), mostColumns)]
	v.More = len(v.Items) - len(columns)
	v.Rows, v.pages = paged(l, ranked(columns))
	for i := range columns {
		columns[i].fill(v.Rows, i, len(columns))
	}
	return v, nil
}

// ranked has an empty row for each node, those that would be taken first.
func ranked(items []previewItem) (rows []nodeRow) {
	at := map[string]int{}
	for i := range items {
		for _, row := range items[i].Matrix {
			if _, known := at[row.Node]; !known {
				at[row.Node], rows = len(rows), append(rows, nodeRow{Node: row.Node})
			}
		}
		for _, c := range items[i].Candidates {
			if n, known := at[c.Node]; known {
				rows[n].rank += 1 + c.Score
			}
		}
		if n, known := at[items[i].Winner]; known {
			rows[n].rank += 1 << 32
		}
	}
	slices.SortStableFunc(rows, func(a, b nodeRow) int { return cmp.Compare(b.rank, a.rank) })
	return rows
}

// fill gives the rows that are shown their cell of the Pod, which has one of so many columns.
func (i *previewItem) fill(rows []nodeRow, column, columns int) {
	cells := map[string]*cell{}
	for n := range rows {
		if column == 0 {
			rows[n].Cells = make([]cell, columns)
		}
		cells[rows[n].Node] = &rows[n].Cells[column]
	}
	for _, row := range i.Matrix {
		if c := cells[row.Node]; c != nil {
			*c = cell{Pod: i.Object.Name, Kind: "no", Fix: row.Fix, Number: column + 1}
			for _, stage := range sorted(row.Reasons) {
				c.Text, c.Why = cmp.Or(c.Text, strings.ReplaceAll(stage, "_", " ")), append(c.Why, row.Reasons[stage])
			}
		}
	}
	worst, best := int64(math.MaxInt64), int64(math.MinInt64)
	for _, fits := range i.Candidates {
		worst, best = min(worst, fits.Score), max(best, fits.Score)
	}
	for _, fits := range i.Candidates {
		if c := cells[fits.Node]; c != nil {
			c.Kind, c.Text, c.Heat = "fits", strconv.FormatInt(fits.Score, 10), 5-int(4*(best-fits.Score)/max(best-worst, 1))
		}
	}
	if c := cells[i.Winner]; c != nil {
		c.Kind = "winner"
	}
}
