package binary

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file searches for binary affinity values (tags that attract or repel Pods) that use the
// deprecated form with weights.

// FindOptions select where to search a cluster.
type FindOptions struct {
	AllNamespaces bool // otherwise the namespace of the source
}

// Find lists the stored values that use weights. It inspects each object as it is read, because
// a value can be anywhere in an object and a State keeps only the fields that verdicts need.
func Find(ctx context.Context, src *source.Source, o FindOptions) (*FindReport, error) {
	report := &FindReport{Results: []WeightedValue{}, Unreadable: []UnreadableValue{}}

	var err error
	if len(src.Files) > 0 {
		err = src.FileReader(*src.Namespace).Each(src.Files, report.Add)
	} else {
		err = o.searchCluster(ctx, src, report)
	}
	if err != nil {
		return nil, err
	}
	return report, nil
}

func (o *FindOptions) searchCluster(ctx context.Context, src *source.Source, report *FindReport) error {
	cluster, err := src.Connect()
	if err != nil {
		return err
	}
	report.Namespace, err = cluster.TargetNamespace(ctx, o.AllNamespaces)
	if err != nil {
		return err
	}

	// Visit the workloads, the unfinished Pods and the HelmReleases. A kind that the user may not list does not stop
	// the search. Its error goes into the report.
	forbidden, err := cluster.VisitRunning(ctx, report.Namespace, report.Add, state.HelmRelease)
	for _, listErr := range forbidden {
		report.Unlisted = append(report.Unlisted, listErr.Error())
	}
	report.Sort()
	return err
}
