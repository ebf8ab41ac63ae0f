// Package impact implements "affinityctl impact", which reports the verdicts that a policy change
// would alter.
package impact

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the impact command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "impact -f FILE...",
		Short: "Show the verdicts that a change to policies or node labels would alter",
		Long: `Show the Pods, workloads and releases whose verdict would change if you applied the
given AffinityClasses, AffinityExemptions, Tenants, Namespaces or Nodes. Each object is
evaluated twice as if it were created now, with and without the change, in the mode of
its namespace.

The command changes nothing, and does not check whether the API server would accept the
change itself. Use "kubectl apply --dry-run=server" for that.

Files are merged as by "kubectl apply": labels are added, a null value removes a label,
and the spec of an AffinityClass, AffinityExemption or Tenant replaces the current spec.
An object that has a uid, as printed by "kubectl get -o yaml", replaces the current
object completely.

The command reads all namespaces with your credentials, or one namespace with -n. With
--snapshot it reads files instead, such as the output of "kubectl get -A -o yaml" for
affinityclasses, affinityexemptions, tenants, namespaces, nodes, helmreleases, pods and
workloads. Notes list anything that was not read.

Exit codes: 0 if no verdict gets worse; 1 if one does or could not be determined; 2 if
the usage or input is invalid; 4 if the cluster could not be read.`,
		Example: `  # Change the selector of a class
  affinityctl impact -f classes.yaml

  # Switch a namespace to deny mode
  kubectl label ns shop affinity.cozystack.io/enforce=deny --overwrite --dry-run=client -o yaml | affinityctl impact -f -

  # Delete a class, using a snapshot of the cluster
  affinityctl impact --delete -f gone.yaml --snapshot dump.yaml`,
		Args: cmdutil.RejectArgs(cmdutil.UseFileFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.StringArrayVarP(&o.Changes, "filename", "f", nil, "file or directory of the changed objects, - for standard input; may be repeated")
	f.BoolVar(&o.Delete, "delete", false, "evaluate deleting the objects instead of applying them")
	o.AddFileFlags(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace to read (default: all namespaces)")
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, !report.OK())
}
