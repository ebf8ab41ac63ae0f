package main

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

type findOptions struct {
	source
	all bool
}

func newFind() *cobra.Command {
	o := &findOptions{source: newSource()}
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

// run looks at each object as it passes: a value may stand anywhere in it, and a State keeps no
// more of an object than a decision reads.
func (o *findOptions) run(cmd *cobra.Command) error {
	report := &binaryReport{Results: []weighted{}, Unreadable: []unreadable{}}
	err := o.text(cmd, *o.Namespace).Each(o.files, report.Add)
	if err == nil && len(o.files) == 0 {
		err = o.fromCluster(cmd, report)
	}
	if err != nil {
		return err
	}
	if err := o.format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	if report.Summary.Weighted+report.Summary.Unreadable > 0 || len(report.Unlisted) > 0 {
		return exit{code: exitNo}
	}
	return nil
}

func (o *findOptions) fromCluster(cmd *cobra.Command, report *binaryReport) error {
	cluster, err := o.connect()
	if err != nil {
		return err
	}
	if report.Namespace, err = cluster.in(cmd.Context(), o.all); err != nil {
		return err
	}
	unlisted, err := cluster.running(cmd.Context(), report.Namespace, report.Add, state.HelmRelease)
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
