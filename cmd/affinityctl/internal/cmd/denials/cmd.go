// Package denials implements "affinityctl denials", which lists recent denials and warnings from
// Events.
package denials

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the denials command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewListFlags(), Options: Options{Evaluate: true}}
	cmd := &cobra.Command{
		Use:   "denials",
		Short: "List recent denials and warnings from the server",
		Long: `List recent denials and warnings from the server's Events, which last one hour by default.
Anyone who can create Events can forge an entry, so confirm it with "affinityctl why".

An entry is Current if a Pod would get the same reason now, and Resolved if its workloads
have no problem now or were deleted. Otherwise it is Unknown, as for a Helm hook or a
workload whose Pods are still missing or gated.

The exit status is 1 only if a snapshot has no Events.`,
		Example: `  # List the denials in a namespace
  affinityctl denials -n shop

  # List those of all namespaces
  affinityctl denials -A`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.AddSnapshotFlags(cmd)
	cmdutil.AddFilenameAlias(cmd)
	o.AddAllNamespacesFlag(cmd)
	o.AddRuleFlags(cmd)
	o.AddFlags(cmd, "namespace to read (default: all namespaces)")
	o.FallBackToContextNamespace(cmd, "Event")
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	failed := len(report.Notes) > 0 // the only note is that the files contain no Events
	return o.Print(cmd, report, failed)
}
