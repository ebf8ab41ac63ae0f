// Package classes implements "affinityctl classes", which lists AffinityClasses with their nodes
// and their users.
//
// The Pods and requests on the nodes of a class include Pods without the class, so showing them needs permission to
// list nodes and all Pods. The view of one namespace shows free capacity only with that permission. A user who may
// list neither gets the view of the current context's namespace by default. In that view, a class is not allowed if
// all its nodes are reserved for others.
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
		Long: `Show each AffinityClass with its nodes and what uses it. With NAME, also show the Pods and
requests on its nodes, by namespace, and the workloads that select those nodes by hand.

With -n, show which classes that namespace may use, and its default. This needs only the
permissions of a user of that namespace.

The exit status is 1 if data other than Pods could not be read, or with -n only if the
allowed classes could not. It is 2 if the class does not exist.`,
		Example: `  # List all classes
  affinityctl classes

  # Show which classes a namespace may use
  affinityctl classes -n shop`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: o.CompleteNames(state.AffinityClass),
		RunE:              o.run,
	}
	o.AddSnapshotFlags(cmd)
	cmdutil.AddFilenameAlias(cmd)
	o.AddAllNamespacesFlag(cmd)
	o.AddScopeFlags(cmd)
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
