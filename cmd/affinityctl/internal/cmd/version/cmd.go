// Package version implements "affinityctl version", which prints the versions of the program and of
// the server.
package version

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the version command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Say which build this is, and which the server's",
		Long: `Say which build this is: its version, the commit it was made of and the Go that made it.
Where there is a kubeconfig, say which version the admission server of its cluster has, too,
and whether the two differ: then the server may decide otherwise than this program says.`,
		Example: `  affinityctl version

  # without asking a cluster
  affinityctl version --client`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVar(&o.ClientOnly, "client", false, "ask no cluster")
	f.StringVar(&o.ServerNamespace, "server-namespace", "affinity-system", "namespace of the server")
	o.AddConnectionFlags(cmd, "")
	f.Lookup("namespace").Hidden = true // of the kubeconfig flags, which all come together
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	report := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	_, err := io.WriteString(cmd.OutOrStdout(), report.text(cmd.Root().DisplayName()))
	return err
}
