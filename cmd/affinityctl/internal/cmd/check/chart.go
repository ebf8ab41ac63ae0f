package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"helm.sh/helm/v4/pkg/engine"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/lineage"
)

// This file renders and evaluates charts: the one of --chart, and those of the HelmReleases in the input. Both
// are installed on a chart.Platform, which simulates what our webhook and Flux do with a HelmRelease.

// checkChart renders the chart of --chart and evaluates its objects.
func (r *run) checkChart(ctx context.Context, in check.Input) (*check.Report, error) {
	loaded, err := chart.Load(r.Chart)
	if err != nil {
		return nil, err
	}

	// Find the class of the release, which must be in the input.
	namespaceDefault, err := in.Default(r.Chart.Namespace)
	if err != nil {
		return nil, err
	}
	class, err := chooseClass(loaded, in.Class, namespaceDefault)
	if err != nil {
		return nil, err
	}
	hasClass := class != ""
	if hasClass {
		if _, err := in.Compiled(class); err != nil {
			return nil, fmt.Errorf("%w; pass its file with --classes", err)
		}
	}

	// Install the chart with a HelmRelease that is made from the flags. AsContext lets the other input inform
	// the verdicts without being reported again.
	annotations, err := deliveryAnnotations(loaded, r.Delivery)
	if err != nil {
		return nil, err
	}
	release, err := loaded.Release(in.Class, annotations)
	if err != nil {
		return nil, err
	}
	report, err := r.onPlatform(in.AsContext(), func(p *chart.Platform) (*check.Report, error) { return p.Check(ctx, loaded, release) })
	if hasClass {
		return report, err
	}

	// Without a class, the check is useful only if something else governs the Pods.
	const noClass = "specify the class of the release with --class, or set affinityClass in its values"
	if err != nil { // the chart may fail only for lack of a class
		return nil, fmt.Errorf("%w; %s", err, noClass)
	}
	if !report.HasGovernedObject() {
		return nil, errors.New(noClass)
	}
	return report, nil
}

// checkReleases renders and evaluates the charts of the HelmReleases and Cozystack applications in
// in.Items. It moves those objects to in.Context. Without --charts, it renders only the charts that are in the
// checked directories.
func (r *run) checkReleases(ctx context.Context, in *check.Input) (*check.Report, error) {
	allDocuments := in.AsContext().Context // the items and their context
	lookup := flux.LookupIn(allDocuments)
	releases, err := in.TakeReleases(func(item *check.Item) bool {
		hasChartsFlag := len(r.ChartDirs) > 0
		if hasChartsFlag {
			return true
		}
		d := item.Document()
		if d.Object.GroupKind != lineage.HelmRelease || d.Object.Release.Remote { // Remote: it deploys to another cluster
			return false
		}

		// A release without a local chart stays an item, and records why.
		_, err := chart.Locate(r.inputs.checkout, lookup, d)
		item.SetMissingChart(err)
		return err == nil
	})
	if err != nil || len(releases) == 0 {
		return check.NewReport(), err
	}
	return r.onPlatform(in.AsContext(), func(p *chart.Platform) (*check.Report, error) { return p.CheckReleases(ctx, releases, in.Class) })
}

// chooseClass returns the class that the release would get: the one from --class or the chart's
// values, which must agree, or else the namespace's default. It is empty if there is none.
func chooseClass(c *chart.Chart, requested, namespaceDefault string) (string, error) {
	named, err := c.ClassNamed()
	conflicts := requested != "" && named != "" && requested != named
	if err == nil && conflicts {
		err = fmt.Errorf("--class %s conflicts with affinityClass %s in the chart's values, which the platform would use", requested, named)
	}
	return cmp.Or(requested, named, namespaceDefault), err
}

// onPlatform calls install with a new simulated platform, which has the lookup source and the platform
// values of the options. It records the charts that were rendered in r.renderedCharts, for reportOmissions.
func (r *run) onPlatform(in check.Input, install func(*chart.Platform) (*check.Report, error)) (report *check.Report, err error) {
	p := &chart.Platform{
		Input:       in,
		Checkout:    r.inputs.checkout,
		Lookup:      &chart.Lookup{Known: len(r.LookupFiles) > 0},
		KubeVersion: r.Chart.KubeVersion,
		APIVersions: r.Chart.APIVersions,
	}
	p.Lookup.Give(r.inputs.lookups) // templates can now look up these objects
	p.Input.Context = append(p.Input.Context, r.inputs.lookups...)

	if r.Live {
		cluster, err := r.source.Connect()
		if err != nil {
			return nil, err
		}
		p.Lookup.Cluster = engine.NewLookupFunction(cluster.Config)
	}

	// Both reading the platform's values and installing may look up objects in the cluster, so their errors are
	// handled together.
	if len(r.PlatformValues) > 0 || r.Live {
		p.Values, err = p.Lookup.PlatformValues(r.PlatformValues, r.Chart.Namespace)
	}
	if err == nil {
		report, err = install(p)
	}
	// If a lookup in the cluster failed, report the cluster as unavailable instead of blaming the chart.
	if err != nil && p.Lookup.Failed != nil {
		return nil, exit.Unavailable(err)
	}

	r.renderedCharts = append(r.renderedCharts, p.RenderedCharts()...)
	return report, err
}
