// Package ui implements "affinityctl ui", which serves the web UI.
//
// The access token is different on every start. With --behind-proxy, each request is served with the bearer token
// that it carries, and no other credentials are used.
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
		Long: `Serve the reports as a read-only web UI, and print its URL with an access token. See
"affinityctl help ui-api".

The exit status is 2 if the port is in use.`,
		Example: `  # Show the current cluster
  affinityctl ui

  # Show a snapshot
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
	o.SkipsCluster = func() bool { return o.BehindProxy }
	f.StringArrayVar(&o.Hosts, "host", nil, "accepted Host header, as HOST or HOST:PORT, with --behind-proxy; may be repeated (default: any)")
	o.AddSnapshotFlags(cmd)
	f.Lookup("snapshot").Usage = "file or directory to read instead of a cluster; may be repeated" // not standard input
	o.AddRuleFlags(cmd)
	o.AddConnectionFlags(cmd, "namespace to show first (default: all namespaces, or your own if you may not read them)")
	o.AddAllNamespacesFlag(cmd)
	return cmd
}
