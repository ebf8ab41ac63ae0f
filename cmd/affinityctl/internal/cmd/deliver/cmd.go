// Package deliver implements "affinityctl deliver", which proposes how a class reaches a Helm
// chart.
package deliver

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// New returns the deliver command.
func New() *cobra.Command {
	var options chart.Options
	cmd := &cobra.Command{
		Use:   "deliver --chart DIR",
		Short: "Propose how a class reaches a chart, as annotations of its HelmRelease",
		Long: `Propose how a class reaches a chart, as annotations of its HelmRelease.

A chart with cozy-lib needs none. For any other chart the places of its values are
listed that are called nodeSelector, affinity, nodeAffinity or tolerations, those of
subcharts too. Where there is none, a post renderer sets the class.

affinityctl check --chart DIR --delivery FILE proves what is proposed here.

Exit codes: 0 proposed, 2 the chart cannot be read.`,
		Example: `  # the annotations, ready to paste
  affinityctl deliver --chart .

  # do they keep every Pod of the chart in its class?
  affinityctl deliver --chart . > delivery.yaml
  affinityctl check --chart . --delivery delivery.yaml --classes classes/ --class dc1`,
		Args: cmdutil.RejectArgs("name the chart with --chart ARG"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if options.Dir == "" {
				return errors.New("name the chart with --chart DIR")
			}
			report, err := Run(options)
			if err != nil {
				return err
			}
			return report.print(cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&options.Dir, "chart", "", "chart to look at")
	f.StringArrayVar(&options.Values, "values", nil, "file of values for the chart, which may switch subcharts on; may be repeated")
	f.StringArrayVar(&options.Set, "set", nil, "single value for the chart, key=value; may be repeated")
	return cmd
}
