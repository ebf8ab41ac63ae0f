package audit

import (
	"context"
	"slices"
)

// ReportEach is like Report for several namespaces, whose workloads are restarted together. It returns one
// report for each namespace, in the same order. Each report has the notes of the Audit.
func (a *Audit) ReportEach(ctx context.Context, scanner *Scanner, namespaces []string) ([]*Report, error) {
	found, err := a.scan(ctx, scanner, namespaces...)
	if err != nil {
		return nil, err
	}
	reports := make([]*Report, len(namespaces))
	for i, namespace := range namespaces {
		one := New(a.evaluator, a.state)
		one.Adopting, one.notes, one.summary.unread = a.Adopting, slices.Clone(a.notes), slices.Clone(a.summary.unread)
		reports[i] = one.reportOn(found.partOf(namespace), a.state.Releases().Releases([]string{namespace}), namespace)
	}
	return reports, nil
}

// partOf returns the Standings, the problems and the unread input that concern one namespace.
func (s *Scan) partOf(namespace string) *Scan {
	part := &Scan{all: s.all}
	releases := map[string]bool{} // those that deploy into the namespace, wherever they are stored
	for _, st := range s.Standings {
		if st.Object.Namespace == namespace {
			part.Standings = append(part.Standings, st)
			releases[releaseName(st.Release)] = true
		}
	}
	isUnrelated := func(p Problem) bool {
		changesClass := p.Reason == ClassChangeRunning || p.Reason == ClassChangeStuck
		movesOwnPods := changesClass && releases[p.group.release]
		return p.group.namespace != namespace && !movesOwnPods
	}
	part.Problems = slices.DeleteFunc(slices.Clone(s.Problems), isUnrelated)
	part.Notes = slices.DeleteFunc(slices.Clone(s.Notes), isUnrelated)
	part.unread = slices.DeleteFunc(slices.Clone(s.unread), func(u unreadInput) bool { return u.namespace != "" && u.namespace != namespace })
	return part
}
