package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"helm.sh/helm/v4/pkg/engine"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/deliver"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// checkChart evaluates the input files, and then renders the chart and evaluates its objects.
func (o *Options) checkChart(ctx context.Context, src *source.Source, in check.Input) (*check.Report, error) {
	o.Chart.Namespace = *src.Namespace
	loaded, err := chart.Load(o.Chart)
	if err != nil {
		return nil, err
	}
	tenantDefault, err := in.Default(o.Chart.Namespace)
	if err != nil {
		return nil, err
	}
	class, err := chooseClass(loaded, in.Class, tenantDefault)
	if err != nil {
		return nil, err
	}
	if _, err := in.Compiled(class); err != nil {
		return nil, fmt.Errorf("%w; pass its file with --classes", err)
	}
	annotations, err := deliveryAnnotations(loaded, o.Delivery)
	if err != nil {
		return nil, err
	}
	release, err := loaded.Release(in.Class, annotations)
	if err != nil {
		return nil, err
	}
	report, err := check.Run(ctx, in)
	if err != nil {
		return nil, err
	}
	platform, err := o.newPlatform(src, in.AsContext())
	if err != nil {
		return nil, err
	}
	rendered, err := platform.Check(ctx, loaded, release)
	if err != nil && platform.Lookup.Failed != nil {
		return nil, exit.Unavailable(err)
	}
	if err != nil {
		return nil, err
	}
	report.Add(rendered.Results...)
	report.Warnings = append(report.Warnings, rendered.Warnings...)
	return report, nil
}

// chooseClass returns the class that the release would get: the one from --class or the chart's
// values, which must agree, or else the namespace's default.
func chooseClass(c *chart.Chart, requested, tenantDefault string) (string, error) {
	named, err := c.ClassNamed()
	switch {
	case err != nil:
		return "", err
	case requested != "" && named != "" && requested != named:
		return "", fmt.Errorf("--class %s conflicts with affinityClass %s in the chart's values, which the platform would use", requested, named)
	case requested == "" && named == "" && tenantDefault != "":
		return tenantDefault, nil
	case requested == "" && named == "":
		return "", errors.New("specify the class of the release with --class, or set affinityClass in its values")
	case requested == "":
		return named, nil
	default:
		return requested, nil
	}
}

// newPlatform returns the simulated platform that renders the chart, with its lookup source and
// platform values.
func (o *Options) newPlatform(src *source.Source, in check.Input) (*chart.Platform, error) {
	if o.Live && len(o.LookupFiles) > 0 {
		return nil, errors.New("--lookup and --live cannot be used together")
	}
	objects, err := files.Source{Stdin: src.Stdin, Namespace: o.Chart.Namespace}.Read(o.LookupFiles)
	if err != nil {
		return nil, err
	}
	p := &chart.Platform{Charts: o.ChartDirs, Input: in, Lookup: &chart.Lookup{Known: len(o.LookupFiles) > 0}}
	p.Lookup.Give(objects)
	p.Input.Context = append(p.Input.Context, objects...)
	if o.Live {
		cluster, err := src.Connect()
		if err != nil {
			return nil, err
		}
		p.Lookup.Cluster = engine.NewLookupFunction(cluster.Config)
	}
	if len(o.PlatformValues) > 0 || o.Live {
		p.Values, err = p.Lookup.PlatformValues(o.PlatformValues, o.Chart.Namespace)
	}
	if p.Lookup.Failed != nil {
		return nil, exit.Unavailable(err)
	}
	return p, err
}

// deliveryAnnotations converts the value of --delivery to HelmRelease annotations. The value is a
// delivery form, or a file written by the deliver command.
func deliveryAnnotations(c *chart.Chart, requested string) (map[string]string, error) {
	switch delivery.Form(requested) {
	case "":
		return nil, nil
	case delivery.Scheduling, delivery.PostRenderer, delivery.None:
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
	text, err := os.ReadFile(requested)
	if err != nil {
		return nil, fmt.Errorf("--delivery must be scheduling, values, postRenderer, none or a readable file: %w", err)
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
