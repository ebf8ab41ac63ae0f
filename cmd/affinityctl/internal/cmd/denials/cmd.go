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
		Long: `List recent denials and warnings, from the Events that the server recorded.
Each row has the objects, a count and the time since the last Event. A cause that several
rows share is printed below the first. By default the API server keeps Events for one hour.

The verdict is Denied if a request was rejected, and Warned otherwise. The command
evaluates the objects again to find the state, and lists current problems first:

  Current   a Pod of one of the objects would get the same reason now, or they still
            lack Pods or have gated ones
  Resolved  the workloads have no problem now, or were deleted
  Unknown   the objects could not be evaluated again, as for a Helm hook

Anyone who can create Events in a namespace can forge these entries. Use "affinityctl
why" to confirm one.

The command reads all namespaces with your credentials, or one namespace with -n. If you
may not read all namespaces, it reads the namespace of the current context. It changes
nothing.

Exit codes: 0 on success; 1 if the files contain no Events; 2 if the usage or input is
invalid; 4 if the cluster could not be read.`,
		Example: `  # List the denials in a namespace
  affinityctl denials -n shop`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.AddSnapshotFlags(cmd)
	cmdutil.AddFilenameAlias(cmd)
	o.AddAllNamespacesFlag(cmd)
	o.Rules.AddRules(cmd.Flags())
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
