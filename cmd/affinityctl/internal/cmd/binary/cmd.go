// Package binary implements "affinityctl binary", which finds and converts binary affinity values
// that use weights.
package binary

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// New returns the binary command.
func New() *cobra.Command {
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

// convertCommand holds the parsed flags.
type convertCommand struct {
	cmdutil.Flags
	ConvertOptions
}

func newConvert() *cobra.Command {
	o := &convertCommand{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "convert [VALUE | -f FILE]",
		Short: "Write values without weights",
		Long: `Write a value without weights: those above zero become prefer_with_tag, those
below become prefer_without_tag, and how large they were is dropped. A value that
has none is printed in its canonical form.

A file with the word apiVersion in it is read as manifests. They are all printed,
in order and ready for "kubectl apply -f -": as YAML, or with -o json as one object
or a List. Nothing in them changes but the values of Pods and of Pod templates;
comments are lost. What changed is said on standard error.

Exit codes: 0 good, 2 the question was bad, a value that cannot be read included.`,
		Example: `  # a value
  affinityctl binary convert '{"cache": 100, "noisy": -50}'

  # manifests, and what would change in the cluster
  affinityctl binary convert -f web.yaml | kubectl diff -f -`,
		Args: cobra.MaximumNArgs(1),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringVarP(&o.File, "filename", "f", "", "file with a value or with manifests, - for standard input; that is read when neither it nor VALUE is given")
	f.VarP(&o.Format, "output", "o", o.Format.Usage())
	return cmd
}

func (o *convertCommand) run(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		o.Value = &args[0]
	}
	report, err := Convert(o.SourceFor(cmd), o.ConvertOptions)
	if err != nil {
		return err
	}
	return report.print(cmd.OutOrStdout(), o.Format.Format)
}

// findCommand holds the parsed flags.
type findCommand struct {
	cmdutil.Flags
	FindOptions
}

func newFind() *cobra.Command {
	o := &findCommand{Flags: cmdutil.NewFlags()}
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
		Args: cmdutil.RejectArgs(cmdutil.UseFileFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	o.AddFileFlags(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "read every namespace")
	o.AddFlags(cmd, "namespace to read; the context's when left out")
	return cmd
}

func (o *findCommand) run(cmd *cobra.Command) error {
	report, err := Find(cmd.Context(), o.SourceFor(cmd), o.FindOptions)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, report.Summary.Weighted+report.Summary.Unreadable > 0 || len(report.Unlisted) > 0)
}
