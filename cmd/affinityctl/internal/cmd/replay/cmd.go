// Package replay implements "affinityctl replay", which evaluates recorded admission reviews again.
//
// With the recorded policy, outcomes differ only between versions of the program, because a recording has all that
// the review read. That includes the result for binary affinity, which is reused. A review in which a read failed
// is not recorded.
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
		Short: "Evaluate recorded admission reviews again, optionally with another policy",
		Long: `Evaluate the server's recorded Pod reviews again, and list those whose verdict, reason,
code or class differs. The exit status is 1 if there are any. The files may be
gzip-compressed, and no cluster is needed.

Each Pod is evaluated as it was recorded, although a chart might render another Pod for a
changed class.`,
		Example: `  # Compare this version with the server's
  affinityctl replay reviews.jsonl

  # Try a changed class
  affinityctl replay reviews.jsonl --with class-v2.yaml`,
		Args: cmdutil.RequireArgs("files of recorded reviews", cobra.ArbitraryArgs),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.With, "with", nil, "file or directory of classes, exemptions and Tenants that replace the recorded ones of the same name, - for standard input; may be repeated")
	o.AddDirectoryFlags(cmd)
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
