package why

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file runs "affinityctl why", which explains why a Pod or workload is admitted or denied.

// Options select what to explain.
type Options struct {
	Object  string      // KIND/NAME of an existing object
	Planned []string    // files of objects to evaluate as if they were applied now; used if Object is empty
	Strict  bool        // treat unknown and duplicate fields as errors
	Creator string      // the user who creates the Pods, for AffinityExemptions
	Mode    policy.Mode // evaluate as if the namespace had this mode; optional
}

// Run explains the server's verdict on an existing object, or on files as if they were applied now.
// The files of the source, if any, are a snapshot to read instead of the cluster.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	if err := files.CheckStdinOnce(slices.Concat(o.Planned, src.Files)...); err != nil {
		return nil, err
	}
	documents, err := o.readFiles(src)
	if err != nil {
		return nil, err
	}
	e, err := o.newExplainer(ctx, src, documents)
	if err != nil {
		return nil, err
	}

	report := &Report{Items: []Item{}, forbidden: map[string]string{}}
	if o.Object != "" {
		err = e.explainObject(report, o.Object)
	} else {
		err = e.explainFiles(report, documents)
	}
	if err != nil {
		return nil, err
	}

	e.noteOrdinaryAgents(report)
	if unread := e.inventory.UnreadNeighbours; unread != nil {
		report.Notes = append(report.Notes, "the workloads of other namespaces may need the same nodes, and were not read: "+unread.Error())
	}

	if e.inventory.Cluster != nil {
		e.addServerAdvice(report)
	}
	report.setConclusions()
	report.addMistakes(e.inventory.State()) // in the settings of the Namespaces and exemptions concerned

	if e.inventory.Cluster != nil {
		report.Outage = e.findOutage()
	}
	if report.Outage != nil {
		report.withholdFixes()
	}
	return report, nil
}
