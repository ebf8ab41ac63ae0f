package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// releasesOptions select the releases to list.
type releasesOptions struct {
	name   string        // one release, as NAME or helmrelease/NAME; its report includes all its parts
	filter releaseFilter // ignored if Name is set
}

// releasesCommand holds the parsed flags.
type releasesCommand struct {
	commonFlags
	releasesOptions
}

func (o *releasesCommand) run(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		o.name = args[0]
	}
	report, err := runReleases(cmd.Context(), o.sourceFor(cmd), o.releasesOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, report.incomplete)
}

// runReleases lists HelmReleases with their class and the verdicts on their Pods and Pod templates.
func runReleases(ctx context.Context, src *source, o releasesOptions) (*releaseList, error) {
	if err := feed.Once(src.files...); err != nil {
		return nil, err
	}
	name := trimKind(o.name, "helmrelease", "helmreleases", "hr")
	if name != "" && *src.Namespace == "" {
		*src.Namespace = metav1.NamespaceDefault
	}
	loaded, decision, err := loadImpact(ctx, src, nil)
	if err != nil {
		return nil, err
	}
	standings, err := loaded.Standings(ctx, decision)
	if err != nil {
		return nil, unread(err)
	}
	all := newReleaseList(loaded, standings)
	all.Namespace, all.incomplete = *src.Namespace, !all.told()
	if name == "" {
		return all.Filter(o.filter)
	}
	found, ok := all.One(all.Namespace, name, func(s *audit.Standing) *lineageReport {
		return newLineageReport(loaded.Lineage(ctx, decision, s))
	})
	if !ok {
		return nil, fmt.Errorf("HelmRelease %s not found in namespace %s", name, all.Namespace)
	}
	return found, nil
}

func newReleases() *cobra.Command {
	o := &releasesCommand{commonFlags: newFlags()}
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
	f.StringVar(&o.filter.Class, "class", "", "only releases of this AffinityClass")
	f.StringVar(&o.filter.Verdict, "verdict", "", "only releases of this verdict: NotGoverned, Allowed, Warned, Denied or Unknown")
	f.StringVar(&o.filter.Node, "node", "", "only releases with Pods on this node, and these Pods")
	o.bindFiles(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.rules.AddRules(f)
	o.bind(cmd, "namespace to look at; all when left out, and default for a NAME")
	return cmd
}
