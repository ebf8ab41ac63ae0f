package main

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// commonFlags are the flags that most commands share: where to read, and the output format.
type commonFlags struct {
	*source
	format output.Choice
}

// newFlags returns the flags of a command that supports text, JSON, YAML and the extra formats.
func newFlags(extra ...output.Format) commonFlags {
	return commonFlags{source: newSource(), format: output.Formats(extra...)}
}

// sourceFor returns the source, connected to the standard input and standard error of cmd.
func (f *commonFlags) sourceFor(cmd *cobra.Command) *source {
	f.stdin, f.stderr, f.cache = cmd.InOrStdin(), cmd.ErrOrStderr(), holdingOf(cmd)
	return f.source
}

// bind adds kubectl's connection flags and --output to cmd.
func (f *commonFlags) bind(cmd *cobra.Command, namespaceUsage string) {
	f.bindConnection(cmd, namespaceUsage)
	cmd.Flags().VarP(&f.format, "output", "o", f.format.Usage())
}

// bindFiles adds --recursive, and the flag that names files to read instead of a cluster.
func (f *commonFlags) bindFiles(cmd *cobra.Command, name, short, usage string) {
	cmd.Flags().StringArrayVarP(&f.files, name, short, nil, usage)
	cmd.Flags().BoolVarP(&f.recursive, "recursive", "R", false, "look into the directories of a directory")
}

// tell prints a report in the chosen format. If the report failed, it then returns an error that
// makes the program exit with status 1 and print nothing more.
func (f *commonFlags) tell(cmd *cobra.Command, report output.Report, failed bool) error {
	if err := f.format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	if failed {
		return exit{code: exitNo}
	}
	return nil
}

// connection marks flags that the help and the reference show apart from a verb's own.
const connection = "connection"

// bindConnection adds kubectl's connection flags to cmd.
func (f *commonFlags) bindConnection(cmd *cobra.Command, namespaceUsage string) {
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.AddFlags(own)
	own.VisitAll(func(flag *pflag.Flag) {
		if flag.Name == "namespace" {
			flag.Usage, flag.Value = namespaceUsage, namespaceFlag{flag.Value, f}
		} else {
			flag.Annotations = map[string][]string{connection: nil}
		}
		if flag.Name == "cache-dir" {
			flag.DefValue = "$HOME/.kube/cache" // on every machine, in the help and the reference
		}
		cmd.Flags().AddFlag(flag)
	})
	cmd.SetUsageFunc(usage)
}

// namespaceFlag leads from a verb to the flags of its connection.
type namespaceFlag struct {
	pflag.Value
	of *commonFlags
}
