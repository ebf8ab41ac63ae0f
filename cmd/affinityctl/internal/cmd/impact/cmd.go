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
	allNamespaces bool
}

// New returns the impact command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "impact -f FILE...",
		Short: "Predict the effect of a change to policies, nodes, releases or workloads",
		Long: `Show the Pods, workloads and releases that would be affected if you applied the given
AffinityClasses, AffinityExemptions, Tenants, Namespaces, Nodes, HelmReleases or
workloads. Each object is evaluated twice as if it were created now, with and without
the change, in the mode of its namespace and after injection.

Besides verdicts, the report shows Pods that get another class, end up outside their
class, or would stay Pending when recreated, because of a taint, their own constraints,
a bound volume, anti-affinity or spread. It also says if the API server would reject the
change because a field is immutable, or if the webhook would deny a HelmRelease. Charts
are not rendered.

The command changes nothing. For the API server's other checks, use
"kubectl apply --dry-run=server". Do not use that for a Tenant on Cozystack: its API
server ignores dryRun and applies the change.

Files are merged as by "kubectl apply": labels and annotations are added, a null value
removes one, and a spec replaces the current spec, except in a Node or Namespace. An
object that has a uid, as printed by "kubectl get -o yaml", replaces the current object
completely.

The command reads all namespaces with your credentials, or one namespace with -n. With
--snapshot it reads files instead, such as the output of "kubectl get -A -o yaml" for
affinityclasses, affinityexemptions, tenants, namespaces, nodes, helmreleases, pods,
workloads, pvc and pv. Notes list anything that was not read.

Exit codes: 0 if nothing gets worse; 1 if something does or could not be determined, or
the change would be rejected; 2 if the usage or input is invalid; 4 if the cluster could
not be read.`,
		Example: `  # Apply changed classes or releases
  affinityctl impact -f classes.yaml

  # Switch a namespace to deny mode
  kubectl label ns shop affinity.cozystack.io/enforce=deny --overwrite \
    --dry-run=client -o yaml | affinityctl impact -f -

  # Delete a class, using a snapshot of the cluster
  affinityctl impact --delete -f gone.yaml --snapshot dump.yaml`,
		Args: cmdutil.RejectArgs(cmdutil.UseFileFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.StringArrayVarP(&o.Changes, "filename", "f", nil, "file or directory of the changed objects, - for standard input; may be repeated")
	f.BoolVar(&o.Delete, "delete", false, "evaluate deleting the objects instead of applying them")
	o.AddSnapshotFlags(cmd)
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace to read (default: all namespaces)")
	f.BoolVarP(&o.allNamespaces, "all-namespaces", "A", false, "read all namespaces, even if -n is set")
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	if o.allNamespaces {
		*o.Namespace = ""
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, !report.OK())
}
