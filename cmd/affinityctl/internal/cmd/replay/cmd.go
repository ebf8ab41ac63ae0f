// Package replay implements "affinityctl replay", which evaluates recorded admission reviews again.
package replay

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the replay command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "replay FILE...",
		Short: "Answer recorded reviews again, by the same policy or by another",
		Long: `Answer again the reviews of Pods that the server wrote to files (--record-reviews), and list
those whose answer is another. By the same policy there are none, unless the program is
another version. With --with the AffinityClasses, AffinityExemptions and Tenants of files take
the place of those of their names: what last week would have been under them. Each Pod is
judged as it was sent then; charts that are given the class might have sent another.

Files that are compressed by gzip are read as they are. No cluster is asked.
Answers are compared by verdict, reason, code and class. The wording of messages is ignored.

Exit codes: 0 all answers are the same, 1 some are not, 2 the question was bad.`,
		Example: `  # what a change of a class would have refused
  affinityctl replay reviews.jsonl --with class-v2.yaml`,
		Args: cmdutil.RequireArgs("files of recorded reviews", cobra.ArbitraryArgs),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.With, "with", nil, "file or directory of what takes the place of the recorded policy, - for standard input; may be repeated")
	f.BoolVarP(&o.Recursive, "recursive", "R", false, "look into the directories of a directory")
	f.VarP(&o.Format, "output", "o", o.Format.Usage())
	return cmd
}

func (o *command) run(cmd *cobra.Command, files []string) error {
	o.Recordings = files
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, len(report.Changed) > 0)
}
