// Package deliver implements "affinityctl deliver", which proposes how a class reaches a Helm
// chart.
//
// A chart that uses cozy-lib needs no annotations. For any other chart, the search includes the values of subcharts.
package deliver

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
)

// New returns the deliver command.
func New() *cobra.Command {
	var options chart.Options
	cmd := &cobra.Command{
		Use:   "deliver --chart DIR",
		Short: "Suggest the HelmRelease annotations that pass a class to a chart",
		Long: `Suggest the HelmRelease annotations that put an AffinityClass in a chart's Pod templates.
The command looks for values named nodeSelector, affinity, nodeAffinity or tolerations,
and otherwise suggests a post renderer. If the suggestion misses a Pod, use
affinity.cozystack.io/delivery: pod instead.`,
		Example: `  # Save the annotations
  affinityctl deliver --chart . > delivery.yaml

  # Verify them
  affinityctl check --chart . --delivery delivery.yaml \
    --classes classes/ --class dc1 --lookup /dev/null`,
		Args: cmdutil.RejectArgs("specify the chart with --chart ARG"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if options.Dir == "" {
				return errors.New("specify the chart with --chart DIR")
			}
			report, err := Run(options)
			if err != nil {
				return err
			}
			return report.print(cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&options.Dir, "chart", "", "chart to inspect")
	f.StringArrayVar(&options.Values, "values", nil, "values file for the chart, which can enable subcharts; may be repeated")
	f.StringArrayVar(&options.Set, "set", nil, "chart value as key=value; may be repeated")
	return cmd
}
