package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/lineage"
)

// lineageOptions select the object.
type lineageOptions struct {
	object named
}

// lineageCommand holds the parsed flags.
type lineageCommand struct {
	commonFlags
	lineageOptions
}

func (o *lineageCommand) run(cmd *cobra.Command, object named) error {
	o.object = object
	report, err := runLineage(cmd.Context(), o.sourceFor(cmd), o.lineageOptions)
	if err != nil {
		return err
	}
	if err := o.format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	switch {
	case report.Outcome == "Unknown":
		return unread(errors.New("could not tell: " + report.Why))
	case report.Outcome != "Resolved":
		return exit{code: exitNo}
	}
	return nil
}

// runLineage follows the owners of an object up to its HelmRelease. It reads each owner directly
// instead of loading a State, which keeps only releases and would list whole kinds for a few reads.
func runLineage(ctx context.Context, src *source, o lineageOptions) (*lineageReport, error) {
	var object *lineage.Object
	var owners lineage.Getter
	var err error
	if len(src.files) > 0 {
		object, owners, err = inFiles(src, o.object)
	} else {
		object, owners, err = inCluster(ctx, src, o.object)
	}
	if err != nil {
		return nil, err
	}
	return newLineageReport(object, lineage.Trace(ctx, object, owners)), nil
}

func newLineage() *cobra.Command {
	o := &lineageCommand{commonFlags: newFlags()}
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

// inFiles finds the object, and what reads the others, in files.
func inFiles(src *source, asked named) (*lineage.Object, lineage.Getter, error) {
	if err := feed.Once(src.files...); err != nil {
		return nil, nil, err
	}
	namespace := cmp.Or(*src.Namespace, metav1.NamespaceDefault)
	documents, err := src.text(namespace).Read(src.files)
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
func inCluster(ctx context.Context, src *source, asked named) (*lineage.Object, lineage.Getter, error) {
	cluster, err := src.connect()
	if err != nil {
		return nil, nil, err
	}
	reads, err := cluster.lineage(nil)
	if err != nil {
		return nil, nil, err
	}
	found, err := cluster.find(ctx, asked)
	if err != nil {
		return nil, nil, err
	}
	return found.Object, reads.Begin(cluster.namespace).Live(), nil
}
