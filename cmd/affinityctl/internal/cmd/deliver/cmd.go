// Package deliver implements "affinityctl deliver", which proposes how a class reaches a Helm
// chart.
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
		Long: `Suggest how to pass an AffinityClass to a chart, and print the suggestion as annotations
for the chart's HelmRelease.

A chart that uses cozy-lib needs no annotations. For any other chart, the command lists
the values named nodeSelector, affinity, nodeAffinity or tolerations, including those of
subcharts. If there are none, it suggests a post renderer.

These forms put the class in the Pod templates. The annotation
affinity.cozystack.io/delivery: pod adds it to each new Pod instead. Use that
where a suggestion does not reach every Pod.

To verify a suggestion, run "affinityctl check --chart DIR --delivery FILE".

Exit codes: 0 on success; 2 if the chart cannot be read.`,
		Example: `  # Print the annotations
  affinityctl deliver --chart .

  # Verify that they keep every Pod of the chart in its class
  affinityctl deliver --chart . > delivery.yaml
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
