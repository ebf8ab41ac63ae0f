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
		Short: "Print the client and server versions",
		Long: `Print the versions of this program and of the cluster's server. If they differ, their
verdicts may differ too.`,
		Example: `  # Print both versions
  affinityctl version

  # Print the client version only
  affinityctl version --client`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVar(&o.ClientOnly, "client", false, "print the client version only, without contacting a cluster")
	o.SkipsCluster = func() bool { return o.ClientOnly }
	o.AddServerNamespaceFlag(cmd, &o.ServerNamespace, "namespace of the server, unless the server publishes it")

	// The connection flags include --namespace, which this command does not use. It gets no usage text, and is hidden.
	o.AddConnectionFlags(cmd, "")
	f.Lookup("namespace").Hidden = true
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	report := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	_, err := io.WriteString(cmd.OutOrStdout(), report.text(cmd.Root().DisplayName()))
	return err
}
