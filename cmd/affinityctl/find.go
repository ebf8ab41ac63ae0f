package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// findOptions select where to search a cluster.
type findOptions struct {
	all bool // otherwise the namespace of the source
}

// findCommand holds the parsed flags.
type findCommand struct {
	commonFlags
	findOptions
}

func (o *findCommand) run(cmd *cobra.Command) error {
	report, err := runFind(cmd.Context(), o.sourceFor(cmd), o.findOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, report.Summary.Weighted+report.Summary.Unreadable > 0 || len(report.Unlisted) > 0)
}

// runFind lists the stored values that use weights. It inspects each object as it is read, because
// a value can be anywhere in an object and a State keeps only the fields that verdicts need.
func runFind(ctx context.Context, src *source, o findOptions) (*binaryReport, error) {
	report := &binaryReport{Results: []weighted{}, Unreadable: []unreadable{}}
	err := src.text(*src.Namespace).Each(src.files, report.Add)
	if err == nil && len(src.files) == 0 {
		err = o.fromCluster(ctx, src, report)
	}
	if err != nil {
		return nil, err
	}
	return report, nil
}

func newFind() *cobra.Command {
	o := &findCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "find [-f FILE...]",
		Short: "List every stored value that is written with weights",
		Long: `List every value that is written with weights, of the Pods and the workloads of a
cluster, of releases and of the resources of operators, which hand it on to their Pods,
or, with -f, of files. What cannot be read, and what you may not list, is named and
passed over. Pods that have finished are left out. Nothing is written.

Exit codes: 0 there is none, 1 there are some, or not all could be looked at, 2 the
question was bad, 4 the cluster could not be read.`,
		Example: `  # all that is to be converted before the form with weights is removed
  affinityctl binary find -A

  # in what a pipeline renders
  kustomize build . | affinityctl binary find -f -`,
		Args: byFlag(filesByFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	o.bindFiles(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	f.BoolVarP(&o.all, "all-namespaces", "A", false, "read every namespace")
	o.bind(cmd, "namespace to read; the context's when left out")
	return cmd
}

func (o *findOptions) fromCluster(ctx context.Context, src *source, report *binaryReport) error {
	cluster, err := src.connect()
	if err != nil {
		return err
	}
	if report.Namespace, err = cluster.in(ctx, o.all); err != nil {
		return err
	}
	unlisted, err := cluster.running(ctx, report.Namespace, report.Add, state.HelmRelease)
	for _, each := range unlisted {
		report.Unlisted = append(report.Unlisted, each.Error())
	}
	report.Sort()
	return err
}

func newBinary() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "binary",
		Short: "Convert and find binary affinity values",
		Long: `Convert binary affinity values that are written with weights, and find those that
are stored. A Pod asks by the annotation affinity.cozystack.io/binary; its form
with weights is accepted until release 0.3.0.`,
	}
	cmd.AddCommand(newConvert(), newFind())
	return cmd
}
