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
		Short: "Find and convert binary affinity values that use weights",
		Long:  `Find and convert the deprecated weights in the annotation affinity.cozystack.io/binary.`,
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
		Short: "Convert weighted values to the keyword form",
		Long: `Convert a weighted binary affinity value to the keyword form. A positive weight becomes
prefer_with_tag, and a negative one prefer_without_tag. Its size is dropped.

A file that contains the word apiVersion is read as manifests, and all its objects are
printed. Only the values on Pods and Pod templates change, but comments are lost.`,
		Example: `  # Convert one value
  affinityctl binary convert '{"cache": 100, "noisy": -50}'

  # Convert manifests and compare them with the cluster
  affinityctl binary convert -f web.yaml | kubectl diff -f -`,
		Args: cobra.MaximumNArgs(1),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringVarP(&o.File, "filename", "f", "", "file that contains a value or manifests, - for standard input (default: standard input, unless VALUE is given)")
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
	o := &findCommand{Flags: cmdutil.NewListFlags()}
	cmd := &cobra.Command{
		Use:   "find [-f FILE...]",
		Short: "List the binary affinity values that use weights",
		Long: `List the unfinished Pods, workloads, HelmReleases and operator resources whose binary
affinity uses weights.

The exit status is 1 if there are any, or if a malformed value or an unreadable kind was
skipped.`,
		Example: `  # Search all namespaces
  affinityctl binary find -A

  # Search rendered manifests
  kustomize build . | affinityctl binary find -f -`,
		Args: cmdutil.RejectArgs(cmdutil.UseFileFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	o.AddSnapshotFlags(cmd)
	cmdutil.AddFilenameAlias(cmd)
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "search all namespaces")
	o.AddFlags(cmd, "namespace to search (default: the namespace of the current context)")
	return cmd
}

func (o *findCommand) run(cmd *cobra.Command) error {
	report, err := Find(cmd.Context(), o.SourceFor(cmd), o.FindOptions)
	if err != nil {
		return err
	}
	foundWeights := report.Summary.Weighted > 0
	skippedSome := report.Summary.Unreadable > 0 || len(report.Unlisted) > 0
	return o.Print(cmd, report, foundWeights || skippedSome)
}
