// Package export implements "affinityctl export", which prints a ValidatingAdmissionPolicy that
// enforces classes without the server.
//
// The exported policy cannot determine which application a Pod belongs to, so it requires the classes of all
// releases in the namespace. The server would admit every Pod that the policy admits, provided that it can read the
// Pod's owners and they name no class. Any other Pod is denied, warned about or audited according to the namespace's
// mode. In standard mode the policy only warns, because it would also deny node agents and every Pod that names a
// class.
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
		Short: "Export policies that enforce AffinityClasses without the server",
		Long:  `Export the rules that a simpler policy engine can enforce without the server.`,
	}
	cmd.AddCommand(newVAP())
	return cmd
}

// vapCommand holds the parsed flags of "affinityctl export vap". VAP is short for ValidatingAdmissionPolicy.
type vapCommand struct {
	cmdutil.Flags
	Options
}

func newVAP() *cobra.Command {
	o := &vapCommand{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "vap",
		Short: "Print a ValidatingAdmissionPolicy that enforces the classes in use",
		Long: `Print a ValidatingAdmissionPolicy, with its ConfigMap and bindings, that enforces
AffinityClasses without a webhook. You need permission to list HelmReleases in all
namespaces.

The policy is stricter than the server. A Pod's nodeSelector must satisfy the namespace's
default and allowed classes, and the classes of all its releases. The Pod must not name a
class, nor tolerate the taints of nodes that are reserved for others. In standard mode,
the policy only warns.

The classes of releases are left out if they conflict, or if the namespace has injection.
A comment lists those namespaces. If no nodeSelector can satisfy the remaining classes,
every Pod is denied.

Export again when the releases or the policy change. Applying an export replaces the
previous one, also for namespaces that it does not name. The ConfigMap makes an extension
API server unready unless that server may list and watch ConfigMaps in all namespaces.

The exit status is 1 if the policy may be too weak, because a release's values could not
be read or the server has stricter settings.`,
		Example: `  # Print the policy for the current namespace
  affinityctl export vap

  # Apply the policy to every governed namespace
  affinityctl export vap -A | kubectl apply --server-side -f -`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "export the policy for all governed namespaces")
	o.AddServerNamespaceFlag(cmd, &o.ServerNamespace, "namespace for the parameter ConfigMap; tenants must not have write access to it")
	o.AddScopeFlags(cmd)
	o.AddConnectionFlags(cmd, "namespace of the Pods (default: the namespace of the current context)")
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
	if report.Incomplete != nil { // the printed policy may be too weak
		return exit.Error{Code: exit.CodeNegative, Err: report.Incomplete}
	}
	return nil
}
