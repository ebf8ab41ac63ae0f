// Package releases implements "affinityctl releases", which lists HelmReleases with their class and
// verdicts.
package releases

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the releases command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewListFlags()}
	cmd := &cobra.Command{
		Use:   "releases [NAME]",
		Short: "Show HelmReleases with their class and the verdict on their Pods",
		Long: `Show each HelmRelease with its AffinityClass, the source of that class, and the worst
verdict on its Pods and Pod templates. These are evaluated as if they were created now,
in the mode of their namespace. Those that belong to no release are listed under "-".
Lines below a release show the classes that annotations add, and the problems that
"affinityctl audit" reports. With a NAME, which may be "-", also list each Pod and
template with its lineage. Nothing is changed.

The command reads all namespaces with your credentials, or only the one from -n. With
--snapshot, it reads files such as the output of "kubectl get -A -o yaml" for
affinityclasses, affinityexemptions, tenants, namespaces, nodes, helmreleases, pods,
workloads, pvc and pv. Kinds that were not read are reported in notes.

Exit codes: 0 on success; 1 if some data could not be read or a verdict could not be
determined; 2 if the usage or input is invalid or the release does not exist; 4 if the
cluster could not be read.`,
		Example: `  # List all releases
  affinityctl releases

  # List the releases with a Pod or template that would be denied
  affinityctl releases --verdict Denied

  # Describe one release
  affinityctl releases web -n shop`,
		Args: cobra.MaximumNArgs(1),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringVar(&o.Filter.Class, "class", "", "only releases of this AffinityClass")
	f.StringVar(&o.Filter.Verdict, "verdict", "", "only releases with this verdict: NotGoverned, Allowed, Warned, Denied or Unknown")
	f.StringVar(&o.Filter.Node, "node", "", "only releases with Pods on this node; also lists those Pods")
	o.AddSnapshotFlags(cmd)
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace to read (default: all namespaces, or \"default\" with a NAME)")
	o.AddObjectSearchFlag(cmd, func(args []string) (source.ObjectRef, bool) {
		if len(args) == 0 {
			return source.ObjectRef{}, false
		}
		return source.ObjectRef{Kind: "helmrelease", Name: releaseName(args[0])}, true
	})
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
