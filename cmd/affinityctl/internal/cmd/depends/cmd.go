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
required Pod affinity. The object can be a Pod, a node, or any owner of Pods.

The exit status is 1 if a dependent Pod might not be scheduled again without the object,
or if the object does not exist.`,
		Example: `  # Check a Deployment
  affinityctl depends deployment/cache -n shop

  # Check the Pods of a node
  affinityctl depends node/node-a`,
		ValidArgsFunction: o.CompleteObjects(),
		RunE:              cmdutil.RunWithObject(o.run),
	}
	o.AddSnapshotFlags(cmd)
	o.AddSchedulerFlag(cmd, &o.SchedulerConfig)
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
