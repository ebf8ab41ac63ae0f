// Package status implements "affinityctl status", which reports whether the server works
// and what needs attention.
//
// The checks are:
//
//   - server: its replicas are available.
//   - certificate: it is valid for at least three more days.
//   - webhook: the API server can call it, as shown by a dry run.
//   - namespaces: their allowed classes, default class and injection have an effect.
//   - classes: each has ready nodes, and reserved nodes have their taints.
//   - owners: the server may read every kind that owns Pods.
//   - workloads: none is blocked by a denial, or stuck inside its class.
//   - outage: what would happen to new Pods if the server were down.
//
// A check that was tried and failed is Unknown.
//
// The certificate check uses the expiry date that the leader last published.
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
		Long: `Show whether the server is working, and each problem with its fix. If the server is not
installed, check the prerequisites of its chart. A check that your permissions or the
snapshot do not allow is NotChecked, and passes. The server logs the command's dry run as
a denial of the Pod affinityctl-status.

The exit status is 1 if there is a problem, a check is Unknown, or the server is not
installed.`,
		Example: `  # Check the installation and all namespaces
  affinityctl status

  # Check one namespace
  affinityctl status -n shop`,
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
	o.AddServerNamespaceFlag(cmd, &o.ServerNamespace, "namespace of the server, unless the server publishes it")
	o.AddSnapshotFlags(cmd)
	o.AddRuleFlags(cmd)
	o.AddFlags(cmd, "namespace to read (default: all namespaces, or that of the current context if you may not read them)")
	return cmd
}
