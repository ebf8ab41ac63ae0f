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
	failOn        cmdutil.FailOn
}

// New returns the impact command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(), failOn: cmdutil.FailOn{"denied", "missing", "outside", "unknown", "warned", "pending", "foreign"}}
	cmd := &cobra.Command{
		Use:   "impact -f FILE...",
		Short: "Predict the effect of a change to policies, nodes, releases or workloads",
		Long: `Show the Pods, workloads and releases that would be affected if you applied the given
AffinityClasses, AffinityExemptions, Tenants, Namespaces, Nodes, HelmReleases, Cozystack
applications or workloads. Each object is evaluated twice as if it were created now, with
and without the change, in the mode of its namespace and after injection. An application
is evaluated through its HelmRelease.

The report lists what the change makes worse (by --fail-on value):

  denied   new Pods or releases would be denied, or the change itself would be rejected
  pending  new Pods would stay Pending, a rollout would stall, or Pods would be evicted
  missing  running Pods would be evicted, or would no longer match their node's labels
  outside  running Pods would be outside their class until they restart
  foreign  running Pods would be on the nodes of an exclusive class they may not use
  warned   new Pods would violate the policy in warn or audit mode
  unknown  something could not be read or evaluated

The command changes nothing. For the API server's other checks, use
"kubectl apply --dry-run=server". Do not use that for a Tenant or an application on
Cozystack: its API server ignores dryRun and applies the change.

Each object is merged in the way that it was last applied, on the client or the server.
If it is unclear whether an omitted field is removed, and a workload depends on it, the
result is unknown. An object that has a uid, as printed by "kubectl get -o yaml",
replaces the current object. Kinds that cannot affect placement are skipped, and charts
are not rendered.

The command reads all namespaces with your credentials, or one namespace with -n. With
--snapshot it reads files instead, such as the output of "kubectl get -A -o yaml" for
affinityclasses, affinityexemptions, tenants, namespaces, nodes, helmreleases, pods,
workloads, quotas, limitranges, priorityclasses, pvc, pv and the kinds of storage.k8s.io.
Add --show-managed-fields to that command.

Exit codes: 0 if nothing in --fail-on was found; 1 if something was; 2 if the usage or
input is invalid; 4 if the cluster could not be read.`,
		Example: `  # Apply changed classes or releases
  affinityctl impact -f classes.yaml

  # Let a change pass if its workloads only have to restart
  affinityctl impact -f classes.yaml --fail-on denied,missing,pending,unknown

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
	f.Var(&o.failOn, "fail-on", "comma-separated findings that cause exit code 1: denied, missing (Pods), outside (their class), unknown, warned, pending, foreign; or none. The other values of audit (underived, stuck, ineffective) never occur")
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
	return o.Print(cmd, report, report.fails(o.failOn))
}
