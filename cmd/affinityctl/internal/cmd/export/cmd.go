// Package export implements "affinityctl export", which prints a ValidatingAdmissionPolicy that
// enforces classes without the server.
package export

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
)

// New returns the export command.
func New() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Write policies by which others can hold Pods to their classes",
		Long: `Write the part of what the admission server decides that something simpler can hold,
for where the server does not run or is away.`,
	}
	cmd.AddCommand(newVAP())
	return cmd
}

// vapCommand holds the parsed flags.
type vapCommand struct {
	cmdutil.Flags
	Options
}

func newVAP() *cobra.Command {
	o := &vapCommand{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "vap",
		Short: "Write a ValidatingAdmissionPolicy that lets in only what keeps every class in use",
		Long: `Write a ValidatingAdmissionPolicy, with its parameter and bindings, that holds Pods to
their AffinityClasses without a webhook. It cannot tell which application a Pod is of. So it
lets in a Pod whose nodeSelector keeps the classes of all releases that deploy into its
namespace, and what a tenant may use; the admission server would let that Pod in, too, as far
as its owners can be read. Other Pods are refused, as the mode of the namespace says,
although the server might let them in.

A namespace whose applications have no such nodeSelector in common, as one with releases in
two datacenters, is named in a comment and not bound. That of a restricted tenant is bound all the
same, to any of the tenant's classes; where no nodeSelector keeps one, every Pod is refused.

It is written of what there is now, and holds as long as releases, Tenants and modes stay. The
chart's value failStatic installs the same policy, kept current, for the time in which no
server answers.

It reads with your own rights, and needs those to list HelmReleases of all namespaces.
Nothing is written to the cluster. Once applied it takes the place of the one before, also
for the namespaces that it does not name.

Exit codes: 0 the policy was written, 1 it was, and a release may name a class in what could
not be read, or the server holds a namespace to more, 2 the question was bad, 4 the cluster
could not be read.`,
		Example: `  # the namespace of the kubeconfig's context
  affinityctl export vap

  # every governed namespace
  affinityctl export vap -A | kubectl apply --server-side -f -`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "all governed namespaces")
	f.StringVar(&o.ServerNamespace, "server-namespace", "affinity-system", "namespace of the parameter: one that tenants cannot write in")
	o.Rules.AddFlags(f)
	o.AddConnectionFlags(cmd, "namespace of the Pods; the context's when left out")
	return cmd
}

func (o *vapCommand) run(cmd *cobra.Command) error {
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if err := writeVAP(cmd.OutOrStdout(), report.paramNamespace, report.static, report.mode); err != nil {
		return err
	}
	if report.Incomplete != nil {
		return exit.Error{Code: exit.CodeNegative, Err: report.Incomplete}
	}
	return nil
}
