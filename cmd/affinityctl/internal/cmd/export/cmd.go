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
		Short: "Export policies that enforce AffinityClasses without the server",
		Long: `Export the subset of the server's rules that a simpler policy engine can
enforce. Use it where the server is not installed, or while it is unavailable.`,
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
		Long: `Print a ValidatingAdmissionPolicy, with its parameter ConfigMap and bindings, that
enforces AffinityClasses without a webhook.

The policy cannot determine which application a Pod belongs to. It therefore admits a
Pod only if its nodeSelector satisfies the classes of all releases that deploy into the
namespace, and the namespace's default and allowed classes. The Pod must not name a class
by annotation, nor tolerate the taints of reserved nodes that the namespace may not use.
The server would admit such a Pod too, provided that it can read the Pod's
owners and they name no class. Any other Pod is denied, warned about or audited according
to the namespace's mode, even if the server would admit it. In standard mode, the policy
only warns, because it would also deny node agents and every Pod that names a class.

If no single nodeSelector satisfies all applications in a namespace, for example because
they run in two datacenters, or if classes are injected there, the namespace is listed in
a comment. It is then bound only to its default class, its allowed classes and the
classes that reserve nodes, if there are any. If no nodeSelector can satisfy those, every Pod is
denied.

The output reflects the current releases and policy. Export it again when they
change. Applying it replaces the previous export, also for namespaces that it does not
name. The policy reads a ConfigMap, which makes an extension API server unready unless
that server may list and watch ConfigMaps in all namespaces.

The command reads with your credentials, and needs permission to list HelmReleases in
all namespaces. It changes nothing.

Exit codes: 0 on success; 1 if the policy was printed but may be too weak, because a
release's values could not be read or the server has stricter settings; 2 if the usage
is invalid; 4 if the cluster could not be read.`,
		Example: `  # Export the policy for the namespace of the current context
  affinityctl export vap

  # Apply the policy to every governed namespace
  affinityctl export vap -A | kubectl apply --server-side -f -`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "export the policy for all governed namespaces")
	f.StringVar(&o.ServerNamespace, "server-namespace", "affinity-system", "namespace for the parameter ConfigMap; tenants must not have write access to it")
	o.Rules.AddFlags(f)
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
