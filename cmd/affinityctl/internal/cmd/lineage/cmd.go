// Package lineage implements "affinityctl lineage", which follows the owners of an object up to its
// HelmRelease.
package lineage

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the lineage command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "lineage KIND/NAME | KIND NAME",
		Short: "Show the chain of owners of an object",
		Long: `Show the chain of owners from an object to its top-level owner or HelmRelease, and where a
class is named.

The exit status is 1 if the chain is broken or leads to several releases, or if the object
does not exist.`,
		Example: `  # Show the owners of a Pod
  affinityctl lineage pod/web-0 -n shop

  # Use a snapshot
  affinityctl lineage pod/web-0 -n shop --snapshot dump.yaml`,
		ValidArgsFunction: o.CompleteObjects(),
		RunE:              cmdutil.RunWithObject(o.run),
	}
	o.AddSnapshotFlags(cmd)
	cmdutil.AddFilenameAlias(cmd)
	o.AddFlags(cmd, "namespace of the object")
	return cmd
}

func (o *command) run(cmd *cobra.Command, object source.ObjectRef) error {
	o.Object = object
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if err := o.Format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}

	endsAtRelease := report.Outcome == "Resolved"
	endsAtWorkload := report.EndsWithoutRelease()
	switch {
	case report.Outcome == "Unknown":
		return exit.Unavailable(errors.New("could not determine the lineage: " + report.Why))
	case !endsAtRelease && !endsAtWorkload:
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}
