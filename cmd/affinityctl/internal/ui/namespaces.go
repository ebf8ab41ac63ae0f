package ui

import (
	"cmp"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
)

// This file builds the web UI page that shows the policy of each namespace.

type namespacesView struct {
	pages
	Rows       []namespaceRow
	Others     []string         // the namespaces that are not governed and have no class settings
	MoreOthers int              // the number of such namespaces that Others leaves out
	Unread     []status.Finding // why the list is empty or incomplete
}

type namespaceRow struct {
	describe.Namespace
	Workloads output.Label // counts those that have a problem or a warning
	Findings  []namespaceFinding
}

type namespaceFinding struct {
	status.Finding
	SameAs string // the namespace of an earlier row that explains the same cause
}

// markRepeats makes each finding refer to the first row that has its cause.
func markRepeats(rows []namespaceRow) {
	first := map[advise.Cause]string{}
	for _, row := range rows {
		for i, f := range row.Findings {
			key := f.Key()
			row.Findings[i].SameAs = first[key]
			first[key] = cmp.Or(first[key], row.Name)
		}
	}
}

func fillNamespaces(req *viewRequest, q query) (any, error) {
	report, err := read[status.Report](req, q)
	if err != nil {
		return nil, err
	}

	v := &namespacesView{}
	var findings map[string][]namespaceFinding
	findings, v.Unread = namespaceFindings(&report)
	troubled := map[string][]scan.Conclusion{}
	for _, w := range report.Conclusions {
		if conclusion.SeverityOf(w.Conclusion) < output.Harmless {
			troubled[w.Object.Namespace] = append(troubled[w.Object.Namespace], w.Conclusion)
		}
	}

	matchesSearch := req.search()
	listed := map[string]bool{}
	for _, n := range report.Namespaces {
		listed[n.Name] = true
		if matchesSearch(n.Name) {
			counts := output.Label{Severity: conclusion.SeverityOf(troubled[n.Name]...), Text: conclusion.Count(troubled[n.Name])}
			v.Rows = append(v.Rows, namespaceRow{Namespace: n, Workloads: counts, Findings: findings[n.Name]})
		}
	}
	v.Rows, v.pages = paginate(req, v.Rows)
	markRepeats(v.Rows)

	// Only a complete report shows that the other namespaces are not governed.
	coversAllNamespaces := report.Namespace == ""
	isComplete := coversAllNamespaces && report.IsEvaluated() && len(v.Unread) == 0
	if isComplete {
		for _, name := range req.access.Namespaces {
			if !listed[name] && matchesSearch(name) {
				v.Others = append(v.Others, name)
			}
		}
		v.Others, v.MoreOthers = firstRows(v.Others, pageSize)
	}
	return v, nil
}

// namespaceFindings returns the findings about each Namespace, and those that say why the report
// may lack namespaces.
func namespaceFindings(report *status.Report) (byNamespace map[string][]namespaceFinding, unread []status.Finding) {
	byNamespace = map[string][]namespaceFinding{}
	for _, c := range report.Checks {
		for _, f := range c.Findings {
			namespacesUnread := c.Name == "namespaces" && f.Result == status.Unknown
			explainsEmptyReport := c.Name == "server" && !report.IsEvaluated() // such as a server that is not installed
			switch {
			case f.Object != nil && f.Object.Kind == state.Namespace.Kind:
				byNamespace[f.Object.Name] = append(byNamespace[f.Object.Name], namespaceFinding{Finding: f})
			case namespacesUnread || explainsEmptyReport:
				f.Message = c.Name + ": " + f.Message
				unread = append(unread, f)
			}
		}
	}
	return byNamespace, unread
}
