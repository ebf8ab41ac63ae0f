// Package ui implements "affinityctl ui", which serves the web UI.
package ui

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the ui command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Serve a web UI for the status, applications, classes and nodes",
		Long: `Serve a read-only web UI. It opens on an overview of what needs attention, and also
shows applications and their lineage, namespaces, AffinityClasses, nodes, Tenants,
denials, placement previews, drains and the impact of a change. "affinityctl help ui-api"
lists the paths of these views, and shows how to get one as JSON.

The UI reads the cluster with your credentials. With --snapshot it reads files instead,
as "affinityctl help snapshots" describes. It listens on a loopback address and
prints a URL with an access token, which is different on every start.

With --behind-proxy the UI serves many users behind an authenticating proxy. Each
request must carry its user's bearer token for the API server, and is served with that
user's RBAC permissions. No other credentials are used.

Exit codes: 0 if it was interrupted; 2 if the usage is invalid, a file cannot be read or
the port is in use; 4 if no cluster is configured.`,
		Example: `  # Show the cluster of the current kubeconfig context
  affinityctl ui

  # Show a snapshot of a cluster
  affinityctl ui --snapshot dump.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return Run(cmd.Context(), o.SourceFor(cmd), o.Options, cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Address, "address", "127.0.0.1", "address to listen on; must be a loopback address unless --behind-proxy is set")
	f.IntVar(&o.Port, "port", 0, "port to listen on (default: a free port)")
	f.BoolVar(&o.BehindProxy, "behind-proxy", false, "use only the bearer token of each request to read the cluster")
	f.StringArrayVar(&o.Hosts, "host", nil, "accepted Host header, as HOST or HOST:PORT, with --behind-proxy; may be repeated (default: any)")
	const noShorthand = ""
	o.AddFileFlags(cmd, "snapshot", noShorthand, "file or directory to read instead of a cluster; may be repeated")
	o.Rules.AddRules(f)
	o.AddConnectionFlags(cmd, "namespace to show first (default: all namespaces, or your own if you may not read them)")
	o.AddAllNamespacesFlag(cmd)
	return cmd
}
