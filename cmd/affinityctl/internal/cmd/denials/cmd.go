// Package denials implements "affinityctl denials", which lists recent denials and warnings from
// Events.
package denials

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the denials command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "denials",
		Short: "Show what the admission server refused or warned about lately, and what to do",
		Long: `Show what the admission server refused or warned about, the newest first, by the Events
that it left: each message once for all objects that it was told of, with how often. Events
are kept for an hour, unless the API server is told otherwise. Nothing is written. Whoever may
write Events in a namespace can write such ones too: "affinityctl why" is the evidence.

It reads every namespace with your own rights, or that of -n alone.

Exit codes: 0 good, 1 the files have no Events, 2 the question was bad, 4 the cluster could not
be read.`,
		Example: `  # of a namespace
  affinityctl denials -n shop`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.AddFileFlags(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.AddFlags(cmd, "namespace to look at; all when left out")
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, len(report.Notes) > 0)
}
