package main

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
)

type lineageOptions struct{ source }

func newLineage() *cobra.Command {
	o := &lineageOptions{newSource()}
	cmd := &cobra.Command{
		Use:   "lineage KIND/NAME | KIND NAME",
		Short: "Show the chain from an object up to its HelmRelease",
		Long: `Show the chain from an object up to the HelmRelease that deployed it, each hop
with how it was found, and the release or the reason why there is none; in a
cluster or, with -f, in files such as what
"kubectl get pods,replicasets,deployments,statefulsets,daemonsets,jobs,cronjobs,helmreleases -A -o yaml"
prints, with the kinds of other owners, such as custom resources of operators, beside
them. Nothing is written.

Exit codes: 0 one release was reached, 1 none or several, or no such object,
2 the question was bad, 4 a hop or the cluster could not be read.`,
		Example: `  # the chain of a Pod
  affinityctl lineage pod/web-0 -n shop

  # the same in a dump
  affinityctl lineage pod/web-0 -n shop -f dump.yaml`,
		ValidArgsFunction: o.objects(),
		RunE:              about(o.run),
	}
	o.bindFiles(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.bind(cmd, "namespace of the object")
	return cmd
}

// run walks by itself: of the owners on the way a State keeps only releases, and of a cluster it
// would have to list whole kinds for a few reads.
func (o *lineageOptions) run(cmd *cobra.Command, asked named) error {
	find := o.inCluster
	if len(o.files) > 0 {
		find = o.inFiles
	}
	object, get, err := find(cmd, asked)
	if err != nil {
		return err
	}
	report := newLineageReport(object, lineage.Trace(cmd.Context(), object, get))
	if err := o.format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	switch {
	case report.Outcome == "Unknown":
		return exit{code: exitCluster, err: errors.New("could not tell: " + report.Why)}
	case report.Outcome != "Resolved":
		return exit{code: exitNo}
	}
	return nil
}

// inFiles finds the object, and what reads the others, in files.
func (o *lineageOptions) inFiles(cmd *cobra.Command, asked named) (*lineage.Object, lineage.Getter, error) {
	if err := feed.Once(o.files...); err != nil {
		return nil, nil, err
	}
	namespace := cmp.Or(*o.Namespace, metav1.NamespaceDefault)
	documents, err := o.text(cmd, namespace).Read(o.files)
	if err != nil {
		return nil, nil, err
	}
	var found *lineage.Object
	for i := range documents {
		object := documents[i].Object
		if asked.is(object) && (object.Namespace == namespace || object.Namespace == "") {
			found = object
		}
	}
	if found == nil {
		return nil, nil, exit{code: exitNo, err: fmt.Errorf("%s not found in namespace %s of the files", asked, namespace)}
	}
	return found, manifest.NewIndex(documents...), nil
}

// inCluster finds them in the cluster.
func (o *lineageOptions) inCluster(cmd *cobra.Command, asked named) (*lineage.Object, lineage.Getter, error) {
	cluster, err := o.connect()
	if err != nil {
		return nil, nil, err
	}
	reads, err := cluster.lineage(nil)
	if err != nil {
		return nil, nil, err
	}
	found, err := cluster.find(cmd.Context(), asked)
	if err != nil {
		return nil, nil, err
	}
	return found.Object, reads.Begin(cluster.namespace).Live(), nil
}
