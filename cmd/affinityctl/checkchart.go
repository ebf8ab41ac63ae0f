package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"helm.sh/helm/v4/pkg/engine"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
)

// chartFlags are those that have a meaning with --chart alone.
func (o *checkCommand) chartFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.chart.Dir, "chart", "", "chart to render and judge, as the platform would install it in the class")
	f.StringArrayVar(&o.chart.Values, "values", nil, "file of values for the chart; may be repeated, a later one over an earlier one")
	f.StringArrayVar(&o.chart.Set, "set", nil, "single value for the chart, key=value; may be repeated")
	f.StringVar(&o.chart.Release, "release-name", "", "name of the release; without it the chart's")
	f.StringVar(&o.chart.KubeVersion, "kube-version", "", "Kubernetes version that the chart sees")
	f.StringArrayVar(&o.chart.APIVersions, "api-versions", nil, "further API version that the chart sees, such as monitoring.coreos.com/v1; may be repeated")
	f.StringVar(&o.delivery, "delivery", "", "how the class reaches the chart: scheduling, values, postRenderer, none, or a file that deliver has written")
	f.StringArrayVar(&o.charts, "charts", nil, "folder of the charts that are deployed by HelmReleases of the chart, by name, or NAME=DIR for one of another name; may be repeated")
	f.StringArrayVar(&o.values, "platform-values", nil, "file of values that the platform gives every chart, such as _cluster and _namespace; may be repeated")
	f.StringArrayVar(&o.checkOptions.objects, "lookup", nil, "file or directory of all objects that templates can look up; may be repeated")
	f.BoolVar(&o.live, "live", false, "have templates look objects up in the cluster, with your rights")
}

// alone refuses flags of a chart where there is none, and those of a connection where no
// cluster is asked.
func (o *checkCommand) alone(cmd *cobra.Command) (err error) {
	ofChart := []string{"values", "set", "release-name", "kube-version", "api-versions", "delivery", "charts", "platform-values", "lookup", "live"}
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if _, connects := flag.Annotations[connection]; connects && !o.live {
			err = fmt.Errorf("--%s goes with --live", flag.Name)
		}
		if slices.Contains(ofChart, flag.Name) && o.chart.Dir == "" {
			err = fmt.Errorf("--%s goes with --chart", flag.Name)
		}
	})
	return err
}

// judgeChart judges what the chart renders, after the files of the input.
func (o *checkOptions) judgeChart(ctx context.Context, src *source, in check.Input) (*check.Report, error) {
	o.chart.Namespace = *src.Namespace
	loaded, err := chart.Load(o.chart)
	if err != nil {
		return nil, err
	}
	preset, err := in.Default(o.chart.Namespace)
	if err != nil {
		return nil, err
	}
	class, err := classOf(loaded, in.Class, preset)
	if err != nil {
		return nil, err
	}
	if _, err := in.Compiled(class); err != nil {
		return nil, fmt.Errorf("%w; give its file with --classes", err)
	}
	annotations, err := deliveryOf(loaded, o.delivery)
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
	platform, err := o.install(src, in.Judged())
	if err != nil {
		return nil, err
	}
	rendered, err := platform.Check(ctx, loaded, release)
	if err != nil && platform.Lookup.Failed != nil {
		return nil, unread(err)
	}
	if err != nil {
		return nil, err
	}
	report.Add(rendered.Results...)
	report.Warnings = append(report.Warnings, rendered.Warnings...)
	return report, nil
}

// classOf is the class that the platform would give the release: the one asked for,
// the one that its values name, or the default of the namespace.
func classOf(c *chart.Chart, asked, preset string) (string, error) {
	named, err := c.ClassNamed()
	switch {
	case err != nil:
		return "", err
	case asked != "" && named != "" && asked != named:
		return "", fmt.Errorf("--class %s, but the values name affinityClass %s: the platform would take that", asked, named)
	case asked == "" && named == "" && preset != "":
		return preset, nil
	case asked == "" && named == "":
		return "", errors.New("name the class of the release with --class, or as affinityClass among its values")
	case asked == "":
		return named, nil
	default:
		return asked, nil
	}
}

// install makes the platform that a chart is installed on.
func (o *checkOptions) install(src *source, in check.Input) (*chart.Platform, error) {
	if o.live && len(o.objects) > 0 {
		return nil, errors.New("--lookup and --live: objects come from files or from a cluster")
	}
	objects, err := feed.Source{Stdin: src.stdin, Namespace: o.chart.Namespace}.Read(o.objects)
	if err != nil {
		return nil, err
	}
	p := &chart.Platform{Charts: o.charts, Input: in, Lookup: &chart.Lookup{Known: len(o.objects) > 0}}
	p.Lookup.Give(objects)
	p.Input.Context = append(p.Input.Context, objects...)
	if o.live {
		cluster, err := src.connect()
		if err != nil {
			return nil, err
		}
		p.Lookup.Cluster = engine.NewLookupFunction(cluster.config)
	}
	if len(o.values) > 0 || o.live {
		p.Values, err = p.Lookup.PlatformValues(o.values, o.chart.Namespace)
	}
	if p.Lookup.Failed != nil {
		return nil, unread(err)
	}
	return p, err
}
