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
		Short: "Evaluate recorded admission reviews again, optionally with another policy",
		Long: `Evaluate the Pod reviews that the server recorded with --record-reviews again, and list
those whose outcome differs. Outcomes are compared by verdict, reason, code and class.
The wording of messages is ignored.

With the recorded policy, outcomes differ only between versions of the program. Use
--with to test another policy on past requests: the AffinityClasses, AffinityExemptions
and Tenants in those files replace the recorded ones of the same name. Each Pod is
evaluated as it was recorded, although a chart that receives the changed class might
have rendered a different Pod.

Recordings may be compressed with gzip. The command does not contact a cluster.

Exit codes: 0 if all outcomes are the same; 1 if some differ; 2 if the usage or input is
invalid.`,
		Example: `  # Show which recorded Pods a changed class would have denied
  affinityctl replay reviews.jsonl --with class-v2.yaml`,
		Args: cmdutil.RequireArgs("files of recorded reviews", cobra.ArbitraryArgs),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringArrayVar(&o.With, "with", nil, "file or directory of objects that replace those of the recorded policy, - for standard input; may be repeated")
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
