// Package classes implements "affinityctl classes", which lists AffinityClasses with their nodes
// and their users.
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
	o := &command{Flags: cmdutil.NewListFlags()}
	cmd := &cobra.Command{
		Use:   "classes [NAME]",
		Short: "Show AffinityClasses with their nodes and workloads",
		Long: `Show each AffinityClass with its nodes, the workloads and Pods of governed namespaces
that have it, and the namespaces, HelmReleases and Tenants that refer to it. A line below
a class shows whether it reserves its nodes, prefers some of them or spreads Pods.

With NAME, also show the Pods and requests on the nodes of the class, by namespace. That
includes Pods without the class, and needs permission to list nodes and all Pods. Each
list names up to three objects; -o wide names all.

The command reads the cluster or, with --snapshot, a file that was saved as
"affinityctl help snapshots" describes.
If the Pods cannot be read, the workloads are unknown; that does not affect the exit code.

With -n, show the classes as that namespace sees them: which it may use, which is its
default, the selector of each, and whether they are enforced there. This needs only
the permissions of a user of that namespace. Free capacity is shown if you may list
nodes and Pods. If you may list neither in the whole cluster, the namespace of the current
context is the default. A class is not allowed if all its nodes are reserved for others.

Exit codes: 0 on success; 1 if some data could not be read, which with -n means only the
allowed classes; 2 if the usage or input is invalid or the class does not exist; 4 if
the cluster could not be read.`,
		Example: `  # List all classes
  affinityctl classes

  # Show which classes a namespace may use
  affinityctl classes -n shop

  # Describe one class, using a file
  affinityctl classes dc1 --snapshot cluster.yaml`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: o.CompleteNames(state.AffinityClass),
		RunE:              o.run,
	}
	o.AddSnapshotFlags(cmd)
	cmdutil.AddFilenameAlias(cmd)
	o.AddAllNamespacesFlag(cmd)
	o.Rules.AddFlags(cmd.Flags())
	o.AddFlags(cmd, "show the classes as this namespace sees them")
	o.FallBackToContextNamespace(cmd, "Pod", "Node")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	o.ForNamespace = *o.Namespace != ""
	if len(args) > 0 {
		detail, err := Describe(cmd.Context(), o.SourceFor(cmd), DescribeOptions{Options: o.Options, Name: args[0]})
		if err != nil {
			return err
		}
		isIncomplete := len(detail.Notes) > 0 // makes the command exit with status 1
		return o.Print(cmd, detail, isIncomplete)
	}

	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	isIncomplete := len(report.Notes) > 0
	return o.Print(cmd, report, isIncomplete)
}
