// Package tenants implements "affinityctl tenants", which lists Tenants with the AffinityClasses
// that each may use.
package tenants

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the tenants command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "tenants",
		Short: "Show Tenants with the AffinityClasses that each may use, and who decided so",
		Long: `Show the namespace of each Tenant with the AffinityClasses that are left to it by its own
list and those above it, the class that its applications get by default, and whose Tenants
these come from. Nothing is written.

Exit codes: 0 good, 1 the files lack part of the answer, 2 the question was bad, 4 the cluster
could not be read.`,
		Example: `  # the tree of a cluster
  affinityctl tenants

  # of a dump
  affinityctl tenants -f dump.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.AddFileFlags(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.Rules.AddFlags(cmd.Flags())
	o.AddFlags(cmd, "ignored: all Tenants are shown")
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, len(report.Notes) > 0)
}
