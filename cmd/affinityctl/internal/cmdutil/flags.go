// Package cmdutil holds what the commands share for parsing a command line: flags, argument checks
// and shell completion.
package cmdutil

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// NewFlags returns the flags of a command that supports text, JSON, YAML and the extra formats.
func NewFlags(extra ...output.Format) Flags {
	return Flags{Source: source.New(), Format: output.Formats(extra...)}
}

// NewListFlags is NewFlags for a command whose report is an output.List. It adds -o wide, -o name and
// --no-headers.
func NewListFlags(extra ...output.Format) Flags {
	return NewFlags(append([]output.Format{output.Wide, output.Name}, extra...)...)
}

// ConnectionAnnotation marks kubectl's connection flags, which "affinityctl options" lists instead
// of the help of each command.
const ConnectionAnnotation = "connection"

// NamespaceFlag is the value of --namespace. It points to the command's Flags, so that completion
// can find them from the cobra command.
type NamespaceFlag struct {
	pflag.Value
	Flags *Flags
}

// Flags are the flags that most commands share: where to read, and the output format.
type Flags struct {
	*source.Source
	Format output.Choice
	// SkipsCluster, if set, reports whether a flag of the command itself, such as --client, keeps it from reading a
	// cluster with the user's credentials. It is called after the flags are parsed.
	SkipsCluster func() bool

	// The methods that add flags set these.
	hasSnapshotFlag bool          // Files is the value of --snapshot
	usesSettings    bool          // a flag takes its default from the server's settings
	ruleFlags       []*pflag.Flag // the flags that override the server's rules, sorted by name
	serverNamespace *string       // the value of --server-namespace, if the command has that flag
}

func (f *Flags) readsSnapshot() bool { return f.hasSnapshotFlag && len(f.Files) > 0 }

// connectsAsUser reports whether the command reads a cluster with the user's own credentials.
func (f *Flags) connectsAsUser() bool {
	skipsCluster := f.SkipsCluster != nil && f.SkipsCluster()
	return !skipsCluster && !f.readsSnapshot()
}

// SourceFor returns the source, connected to the standard input and standard error of cmd.
func (f *Flags) SourceFor(cmd *cobra.Command) *source.Source {
	f.Stdin = cmd.InOrStdin()
	f.Stderr = cmd.ErrOrStderr()
	f.Format.Stderr = f.Stderr
	return f.Source
}

// AddFlags adds kubectl's connection flags and --output to cmd.
func (f *Flags) AddFlags(cmd *cobra.Command, namespaceUsage string) {
	f.AddConnectionFlags(cmd, namespaceUsage)
	cmd.Flags().VarP(&f.Format, "output", "o", f.Format.Usage())
	printsTable := slices.Contains(f.Format.More, output.Wide) // see NewListFlags
	if printsTable {
		cmd.Flags().BoolVar(&f.Format.NoHeaders, "no-headers", false, "print only the rows of the table, one on each line")
	}
}

// AddSnapshotFlags adds --snapshot, which names files to read instead of a cluster, and the
// directory flags.
func (f *Flags) AddSnapshotFlags(cmd *cobra.Command) {
	f.hasSnapshotFlag = true
	cmd.Flags().StringArrayVar(&f.Files, "snapshot", nil, "file or directory to read instead of a cluster, - for standard input; may be repeated")
	f.AddDirectoryFlags(cmd)
}

// AddFilenameAlias adds -f and --filename as other names for --snapshot. Only a command that has no
// other use for files may have them.
func AddFilenameAlias(cmd *cobra.Command) {
	cmd.Flags().VarP(cmd.Flags().Lookup("snapshot").Value, "filename", "f", "the same as --snapshot")
}

// AddDirectoryFlags adds --recursive and --exclude.
func (f *Flags) AddDirectoryFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&f.Recursive, "recursive", "R", false, "read directories recursively")
	cmd.Flags().StringArrayVar(&f.Exclude, "exclude", nil, "in directories, leave out files and directories that match this glob pattern; may be repeated")
}

// Print prints a report in the chosen format. If the report failed, it then returns an error that
// makes the program exit with status 1 and print nothing more.
func (f *Flags) Print(cmd *cobra.Command, report output.Report, failed bool) error {
	if err := f.Format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	if failed {
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}

// AddConnectionFlags adds kubectl's connection flags to cmd.
func (f *Flags) AddConnectionFlags(cmd *cobra.Command, namespaceUsage string) {
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.ConfigFlags.AddFlags(own)
	own.VisitAll(func(flag *pflag.Flag) {
		if flag.Name == "namespace" {
			flag.Usage = namespaceUsage
			flag.Value = NamespaceFlag{flag.Value, f}
		} else {
			flag.Annotations = map[string][]string{ConnectionAnnotation: nil}
		}

		switch flag.Name {
		case "cache-dir":
			flag.DefValue = "$HOME/.kube/cache" // keep the user's home directory out of the help and the reference
		case "request-timeout":
			flag.DefValue = source.DefaultRequestTimeout.String()
		}
		cmd.Flags().AddFlag(flag)
	})
}
