package main

import (
	"fmt"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// releasesOptions read what impact does, and change nothing.
type releasesOptions struct{ impactOptions }

func newReleases() *cobra.Command {
	o := &releasesOptions{impactOptions{source: newSource()}}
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
	f.String("class", "", "only releases of this AffinityClass")
	f.String("verdict", "", "only releases of this verdict: NotGoverned, Allowed, Warned, Denied or Unknown")
	f.String("node", "", "only releases with Pods on this node, and these Pods")
	o.bindFiles(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.rules.AddRules(f)
	o.bind(cmd, "namespace to look at; all when left out, and default for a NAME")
	return cmd
}

func (o *releasesOptions) run(cmd *cobra.Command, args []string) error {
	if err := feed.Once(o.files...); err != nil {
		return err
	}
	name := oneName(args, "helmrelease", "helmreleases", "hr")
	if name != "" && *o.Namespace == "" {
		*o.Namespace = metav1.NamespaceDefault
	}
	read := o.ofCluster
	if len(o.files) > 0 {
		read = o.ofFiles
	}
	impact, decision, err := read(cmd, nil)
	if err != nil {
		return err
	}
	standings, err := impact.Standings(cmd.Context(), decision)
	if err != nil {
		return unread(err)
	}
	all := newReleaseList(impact, standings)
	all.Namespace = *o.Namespace
	var found output.Report
	if name == "" {
		found, err = all.Choose(func(flag string) string { return cmd.Flag(flag).Value.String() })
	} else {
		found, err = one(cmd, all, name, impact, decision)
	}
	if err == nil {
		err = o.format.Write(cmd.OutOrStdout(), found)
	}
	if err == nil && !all.told() {
		return exit{code: exitNo}
	}
	return err
}

// one is a release with all of its parts.
func one(cmd *cobra.Command, all *releaseList, name string, impact *audit.Impact, decision *audit.Decision) (output.Report, error) {
	found, ok := all.One(all.Namespace, name, func(s *audit.Standing) *lineageReport {
		return newLineageReport(impact.Lineage(cmd.Context(), decision, s))
	})
	if !ok {
		return nil, fmt.Errorf("HelmRelease %s not found in namespace %s", name, all.Namespace)
	}
	return found, nil
}
