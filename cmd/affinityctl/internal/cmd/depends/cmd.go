// Package depends implements "affinityctl depends", which finds the Pods whose required affinity
// depends on the Pods of an object.
package depends

import (
	"github.com/spf13/cobra"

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
	o := &command{Flags: cmdutil.NewListFlags()}
	cmd := &cobra.Command{
		Use:   "depends KIND/NAME | KIND NAME",
		Short: "Show the Pods that must run next to an object's Pods",
		Long: `Show the Pods that must run next to the Pods of an object, because of require_with_tag or
required Pod affinity. The object can be a Pod, a node, or anything that owns Pods, such
as a workload or a HelmRelease.

For each dependent Pod, the report shows whether it could be scheduled again if the
object's Pods (and the node, if the object is one) were gone. To see what happens to the
Pods on a node itself, use "affinityctl drain".

The command reads nodes and the Pods of all namespaces with your credentials or, with
--snapshot, from files that also have the Pods' owners. Nothing is changed.

Exit codes: 0 if there are no dependent Pods or all could be scheduled again; 1 if one
could not, if that could not be determined, or if the object does not exist; 2 if the
usage or input is invalid; 4 if the cluster could not be read.`,
		Example: `  # Show the Pods that depend on a Deployment
  affinityctl depends deployment/cache -n shop

  # Show the Pods that depend on the Pods of a node
  affinityctl depends node/node-a`,
		ValidArgsFunction: o.CompleteObjects(),
		RunE:              cmdutil.RunWithObject(o.run),
	}
	o.AddSnapshotFlags(cmd)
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
	return o.Print(cmd, report, report.failure() != "")
}
