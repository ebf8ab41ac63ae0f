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
		Short: "Show nodes, classes, applications and previews in a browser",
		Long: `Show in a browser what the other verbs answer: nodes, AffinityClasses, Tenants, releases
with their lineage, denials, previews, drains, and what a change would do. It reads with
your own rights, or with --snapshot files such as what "kubectl get -A -o yaml" prints, and
writes nothing. The page answers on this machine alone, to a browser that has opened the
address that is printed; the token in it is another one each time.

With --behind-proxy it serves many: each request brings its user's own bearer token for the
API server, as an authenticating proxy passes it on, and is answered with the rights of that
user. No other credentials are used then.

Exit codes: 0 it was interrupted, 2 the question was bad, a file cannot be read, or the port
is in use, 4 there is no cluster to read.`,
		Example: `  # the cluster of the kubeconfig
  affinityctl ui

  # a dump
  affinityctl ui --snapshot dump.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return Run(cmd.Context(), o.SourceFor(cmd), o.Options, cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.Address, "address", "127.0.0.1", "address to answer on; another than this machine's own needs --behind-proxy")
	f.IntVar(&o.Port, "port", 0, "port to answer on; any that is free when left out")
	f.BoolVar(&o.BehindProxy, "behind-proxy", false, "answer each request with the bearer token that comes with it, and with nothing else")
	f.StringArrayVar(&o.Hosts, "host", nil, "name, with its port if it has one, by which a proxy calls the page; may be repeated; any when left out")
	o.AddFileFlags(cmd, "snapshot", "", "file or directory to read instead of a cluster; may be repeated")
	o.Rules.AddRules(f)
	o.AddConnectionFlags(cmd, "ignored: all namespaces are shown that you may read")
	return cmd
}
