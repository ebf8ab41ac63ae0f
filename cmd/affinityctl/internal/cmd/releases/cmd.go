// Package releases implements "affinityctl releases", which lists HelmReleases with their class and
// verdicts.
package releases

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the releases command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "releases [NAME]",
		Short: "Show HelmReleases with their class, where it comes from, and what becomes of their Pods",
		Long: `Show HelmReleases with the AffinityClass that each has, where it comes from, and the
verdict on what runs for it: Pods and Pod templates are judged as if they were created now, in
the mode of their namespace. Without a release stand those that lead to none. With a name also
each Pod and template, with its lineage. Nothing is written.

It reads every namespace with your own rights, or that of -n alone; or, with --snapshot, files
such as what "kubectl get -A -o yaml" prints of affinityclasses, affinityexemptions, tenants,
namespaces, nodes, helmreleases, pods and workloads. What was not read is said in a note.

Exit codes: 0 good, 1 part of the answer could not be read, or a verdict could not be told,
2 the question was bad, or there is no release of that name, 4 the cluster could not be read.`,
		Example: `  # every release
  affinityctl releases

  # those of which something would be refused
  affinityctl releases --verdict Denied

  # everything about one
  affinityctl releases web -n shop`,
		Args: cobra.MaximumNArgs(1),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringVar(&o.Filter.Class, "class", "", "only releases of this AffinityClass")
	f.StringVar(&o.Filter.Verdict, "verdict", "", "only releases of this verdict: NotGoverned, Allowed, Warned, Denied or Unknown")
	f.StringVar(&o.Filter.Node, "node", "", "only releases with Pods on this node, and these Pods")
	o.AddFileFlags(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace to look at; all when left out, and default for a NAME")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		o.Name = args[0]
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, report.incomplete)
}
