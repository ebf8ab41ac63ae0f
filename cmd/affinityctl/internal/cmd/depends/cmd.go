// Package depends implements "affinityctl depends", which finds the Pods that require the Pods of
// an object as neighbours.
package depends

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the depends command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "depends KIND/NAME | KIND NAME",
		Short: "Show whose Pods require to be with those of an object, and could not come back without",
		Long: `Show the Pods that require to be with a Pod, with one of a workload, a release or whatever
else has Pods, or with one on a node: by require_with_tag or by required Pod affinity. Of
each it is said whether it would find a node if it had to start anew while these Pods, and
the node, were gone. What becomes of the Pods of the node itself, affinityctl drain says.

It reads nodes, and Pods of all namespaces, with your own rights. Nothing is written.

Exit codes: 0 each would find a node, or there is none, 1 one would not, or it could not be
told, or there is no such object, 2 the question was bad, 4 the cluster could not be read.`,
		Example: `  # who cannot do without the cache
  affinityctl depends deployment/cache -n shop

  # who cannot do without what runs on a node
  affinityctl depends node/node-a`,
		ValidArgsFunction: o.CompleteObjects(),
		RunE:              cmdutil.RunWithObject(o.run),
	}
	cmdutil.AddSchedulerFlag(cmd.Flags(), &o.SchedulerConfig)
	o.AddFlags(cmd, "namespace of the object")
	return cmd
}

func (o *command) run(cmd *cobra.Command, object source.ObjectRef) error {
	o.Object = object
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, slices.ContainsFunc(report.Dependents, func(d Dependent) bool { return d.Without != placement.Fits }))
}
