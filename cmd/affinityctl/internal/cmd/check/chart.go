package check

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/engine"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/deliver"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/lineage"
)

// checkChart renders the chart of --chart and evaluates its objects.
func (r *run) checkChart(ctx context.Context, in check.Input) (*check.Report, error) {
	loaded, err := chart.Load(r.Chart)
	if err != nil {
		return nil, err
	}
	namespaceDefault, err := in.Default(r.Chart.Namespace)
	if err != nil {
		return nil, err
	}
	class, err := chooseClass(loaded, in.Class, namespaceDefault)
	if err != nil {
		return nil, err
	}
	if class != "" {
		if _, err := in.Compiled(class); err != nil {
			return nil, fmt.Errorf("%w; pass its file with --classes", err)
		}
	}
	annotations, err := deliveryAnnotations(loaded, r.Delivery)
	if err != nil {
		return nil, err
	}
	release, err := loaded.Release(in.Class, annotations)
	if err != nil {
		return nil, err
	}
	report, err := r.onPlatform(in.AsContext(), func(p *chart.Platform) (*check.Report, error) { return p.Check(ctx, loaded, release) })
	const noClass = "specify the class of the release with --class, or set affinityClass in its values"
	switch {
	case class == "" && err != nil: // the chart may fail only for lack of a class
		return nil, fmt.Errorf("%w; %s", err, noClass)
	case class == "" && !report.HasGovernedObject():
		return nil, errors.New(noClass)
	}
	return report, err
}

// checkReleases renders and evaluates the charts of the HelmReleases and applications among the items.
// Those items become context in the input. Without --charts, it renders only the charts that are in the
// checked directories.
func (r *run) checkReleases(ctx context.Context, in *check.Input) (*check.Report, error) {
	lookup := flux.LookupIn(in.AsContext().Context)
	releases, err := in.TakeReleases(func(item *check.Item) bool {
		d := item.Document()
		if len(r.ChartDirs) > 0 || d.Object.GroupKind != lineage.HelmRelease || d.Object.Release.Remote {
			return len(r.ChartDirs) > 0
		}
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
	if err == nil && requested != "" && named != "" && requested != named {
		err = fmt.Errorf("--class %s conflicts with affinityClass %s in the chart's values, which the platform would use", requested, named)
	}
	return cmp.Or(requested, named, namespaceDefault), err
}

// onPlatform calls install with a new simulated platform, which has the lookup source and the platform
// values of the options.
func (r *run) onPlatform(in check.Input, install func(*chart.Platform) (*check.Report, error)) (report *check.Report, err error) {
	p := &chart.Platform{
		Checkout: r.inputs.checkout, Input: in, Lookup: &chart.Lookup{Known: len(r.LookupFiles) > 0},
		KubeVersion: r.Chart.KubeVersion, APIVersions: r.Chart.APIVersions,
	}
	p.Lookup.Give(r.inputs.lookups)
	p.Input.Context = append(p.Input.Context, r.inputs.lookups...)
	if r.Live {
		cluster, err := r.source.Connect()
		if err != nil {
			return nil, err
		}
		p.Lookup.Cluster = engine.NewLookupFunction(cluster.Config)
	}
	if len(r.PlatformValues) > 0 || r.Live {
		p.Values, err = p.Lookup.PlatformValues(r.PlatformValues, r.Chart.Namespace)
	}
	if err == nil {
		report, err = install(p)
	}
	if err != nil && p.Lookup.Failed != nil {
		return nil, exit.Unavailable(err)
	}
	r.renderedCharts = append(r.renderedCharts, p.RenderedCharts()...)
	return report, err
}

var deliveryForms = []delivery.Form{delivery.Pod, delivery.Scheduling, delivery.Values, delivery.PostRenderer, delivery.None}

// deliveryAnnotations converts the value of --delivery to HelmRelease annotations. The value is a
// delivery form, or a file written by the deliver command.
func deliveryAnnotations(c *chart.Chart, requested string) (map[string]string, error) {
	for _, form := range deliveryForms {
		if strings.EqualFold(requested, string(form)) {
			requested = string(form)
		}
	}
	switch delivery.Form(requested) {
	case "":
		return nil, nil
	case delivery.Pod, delivery.Scheduling, delivery.PostRenderer, delivery.None:
		return map[string]string{delivery.FormAnnotation: requested}, nil
	case delivery.Values:
		proposal, _, err := c.Propose()
		if err == nil && proposal.Form != delivery.Values {
			err = fmt.Errorf("--delivery values: the chart has no scheduling values to set; use --delivery %s", proposal.Form)
		}
		if err != nil {
			return nil, err
		}
		return deliver.Annotations(proposal)
	}
	text, err := files.ReadText(requested)
	if err != nil {
		return nil, fmt.Errorf("--delivery must be pod, scheduling, values, postRenderer, none or a readable file: %w", err)
	}
	var release deliver.ReleaseMetadata
	if err := yaml.Unmarshal(text, &release); err != nil {
		return nil, fmt.Errorf("--delivery %s: %w", requested, err)
	}
	if !hasDeliveryAnnotation(release.Metadata.Annotations) {
		return nil, fmt.Errorf("--delivery %s: the file has none of the annotations that affinityctl deliver writes; to pass a values file, use --values", requested)
	}
	if _, err := (delivery.Config{}).For("", release.Metadata.Annotations); err != nil {
		return nil, fmt.Errorf("--delivery %s: %w", requested, err)
	}
	return release.Metadata.Annotations, nil
}

// hasDeliveryAnnotation reports whether one of the annotations configures delivery.
func hasDeliveryAnnotation(annotations map[string]string) bool {
	return slices.ContainsFunc([]string{delivery.FormAnnotation, delivery.ValuesAnnotation, delivery.InjectAnnotation}, func(name string) bool {
		return annotations[name] != ""
	})
}
