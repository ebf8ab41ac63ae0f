// Package classes implements "affinityctl classes", which lists AffinityClasses with their nodes,
// releases and Tenants.
package classes

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the classes command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "classes [NAME]",
		Short: "Show AffinityClasses with their nodes and releases",
		Long: `Show AffinityClasses with the nodes that belong to them, the releases that name
them and the Tenants that refer to them, from a cluster or, with -f, from files such as what
"kubectl get affinityclasses,nodes,helmreleases,tenants -A -o yaml" prints; what they
lack, and what you may not read, is said in a note.

With -n, what the classes are to that namespace: which it may use, which is the default,
which its releases use, and what is free on the nodes of each.

Exit codes: 0 good, 1 part of the answer could not be read, 2 the question was bad, or
there is no class of that name, 4 the cluster could not be read.`,
		Example: `  # every class of the cluster
  affinityctl classes

  # which may be used in a namespace
  affinityctl classes -n shop

  # everything about one
  affinityctl classes dc1 -f cluster.yaml`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: o.CompleteNames(state.AffinityClass),
		RunE:              o.run,
	}
	o.AddFileFlags(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.Rules.AddFlags(cmd.Flags())
	o.AddFlags(cmd, "namespace whose view of the classes is asked for")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	o.ForNamespace = cmd.Flags().Changed("namespace")
	if len(args) > 0 {
		detail, err := Describe(cmd.Context(), o.SourceFor(cmd), DescribeOptions{Options: o.Options, Name: args[0]})
		if err != nil {
			return err
		}
		return o.Print(cmd, detail, len(detail.Notes) > 0)
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, len(report.Notes) > 0)
}
