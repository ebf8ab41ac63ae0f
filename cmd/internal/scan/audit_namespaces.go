package scan

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// ReportEach is like Report for several namespaces, whose workloads are restarted together. It returns one
// report for each namespace, in the same order. Each report has the notes of the Audit.
func (a *Audit) ReportEach(ctx context.Context, scanner *Scanner, namespaces []string) ([]*Report, error) {
	found, err := a.configureAndScan(ctx, scanner, namespaces...)
	if err != nil {
		return nil, err
	}

	workloads := newScan(found).Workloads
	reports := make([]*Report, len(namespaces))
	for i, namespace := range namespaces {
		// An Audit accumulates the counts of its report, so each namespace needs a new one.
		perNamespace := NewAudit(a.evaluator, a.state)
		perNamespace.notes = slices.Clone(a.notes)
		perNamespace.otherNotes = slices.Clone(a.otherNotes)
		perNamespace.summary.unread = slices.Clone(a.summary.unread)

		releases := a.state.Releases().Releases([]string{namespace})
		reports[i] = perNamespace.collectReport(found, findingsIn(found, namespace), releases, namespace)
		reports[i].setWorkloads(workloads)
	}
	return reports, nil
}

// setWorkloads adds the workloads that are in the report's namespace.
func (r *Report) setWorkloads(all []*WorkloadRecord) {
	r.PodsByWorkload = map[inventory.Object]int{}
	for _, w := range all {
		if w.Object.Namespace == r.Namespace {
			r.Workloads = append(r.Workloads, w)
			r.PodsByWorkload[w.Object] = w.Observed.Pods
			r.Classes = append(r.Classes, w.Classes...)
		}
	}

	slices.Sort(r.Classes)
	r.Classes = slices.Compact(r.Classes)
}

// findingsIn returns the findings that concern one namespace. They include the class change of a release that is
// stored in another namespace, if that release deploys Pods into this one.
func findingsIn(found *stageResults, namespace string) []*advise.Entry {
	deploysHere := map[string]bool{} // by release, wherever the release is stored
	for _, it := range found.admitted.Items {
		if it.Object.Namespace == namespace {
			deploysHere[inventory.ReleaseName(it.Review.Verdict.Facts.Release)] = true
		}
	}

	return slices.DeleteFunc(slices.Clone(found.advice.Entries), func(f *advise.Entry) bool {
		changesClass := f.Kind == diagnose.ClassChanging || f.Kind == diagnose.ClassChangeStuck
		movesPodsHere := changesClass && deploysHere[f.Group.Release]
		return f.Group.Namespace != namespace && !movesPodsHere
	})
}
