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
		Short: "Say whose verdict another class, Tenant, exemption, mode or node label would change",
		Long: `Say which Pods, workloads and releases would get another verdict if AffinityClasses,
AffinityExemptions, Tenants, Namespaces or Nodes were as in the files: each is judged as if
it were created now, once by what there is and once with the change, in the mode of its
namespace. Nothing is written. Whether the change itself is accepted is not asked:
"kubectl apply --dry-run=server" says it.

A file is taken as "kubectl apply" would: labels are added, null takes one away, and a spec
of ours replaces the one before. An object with a uid, as "kubectl get -o yaml" prints it,
stands for itself. It reads every namespace with your own rights, or that of -n alone; or,
with --snapshot, files such as what "kubectl get -A -o yaml" prints of affinityclasses,
affinityexemptions, tenants, namespaces, nodes, helmreleases, pods and workloads. What was
not read is listed.

Exit codes: 0 nothing gets worse, 1 something does, or it could not be told, 2 the question
was bad, 4 the cluster could not be read.`,
		Example: `  # a class with another selector
  affinityctl impact -f classes.yaml

  # a namespace that is to deny
  kubectl label ns shop affinity.cozystack.io/enforce=deny --overwrite --dry-run=client -o yaml | affinityctl impact -f -

  # a class that goes, in a dump of the cluster
  affinityctl impact --delete -f gone.yaml --snapshot dump.yaml`,
		Args: cmdutil.RejectArgs(cmdutil.UseFileFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.StringArrayVarP(&o.Changes, "filename", "f", nil, "file or directory of what is to change, - for standard input; may be repeated")
	f.BoolVar(&o.Delete, "delete", false, "the objects of the files are deleted")
	o.AddFileFlags(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace to look at; all when left out")
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, !report.OK())
}
