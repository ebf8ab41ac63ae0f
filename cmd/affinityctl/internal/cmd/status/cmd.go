// Package status implements "affinityctl status", which reports whether the server works
// and what needs attention.
package status

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the status command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show whether it is working, and what needs attention",
		Long: `Show whether the server is working, and what needs attention. The first line is
the answer. Each cause follows once, with the workloads that it hits and its fix, and
then the result of each check:

  server       its replicas are available
  certificate  it is valid for at least three more days
  webhook      the API server can call it, as shown by a dry run
  namespaces   their allowed classes, default class and injection have an effect
  classes      each has ready nodes, and reserved nodes have their taints
  owners       the server may read every kind that owns Pods
  workloads    none is blocked by a denial, or stuck inside its class
  outage       what would happen to new Pods if the server were down

If the server is not installed, the command checks the prerequisites of its chart.

The command reads all namespaces or, if you may not, the namespace of the current
context. A check that your permissions or the snapshot do not allow is NotChecked. One
that was tried and failed is Unknown. The dry run stores nothing, but the server logs it
as a denial of a Pod named affinityctl-status.

Exit codes: 0 if no problem was found, even with warnings or checks that are NotChecked;
1 if there is a problem, a check is Unknown or the server is not installed; 2 if the
usage or input is invalid; 4 if the cluster could not be reached.`,
		Example: `  # Check the installation and all namespaces
  affinityctl status

  # Find the blocked workloads of one namespace, and their fixes
  affinityctl status -n shop

  # Get the complete report, for a script
  affinityctl status -o json`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error {
			report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
			if err != nil {
				return err
			}
			return o.Print(cmd, report, report.Failed())
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "read all namespaces, even if -n is set or you may not list them")
	f.StringVar(&o.ServerNamespace, "server-namespace", DefaultServerNamespace, "namespace of the server, unless the server publishes it")
	o.AddSnapshotFlags(cmd)
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace to read (default: all namespaces, or that of the current context if you may not read them)")
	return cmd
}
