// Package adopt implements "affinityctl adopt", which moves a running namespace to deny mode step by
// step, or undoes that.
package adopt

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	undo bool
}

// New returns the adopt command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(), Options: Options{Timeout: 10 * time.Minute}}
	cmd := &cobra.Command{
		Use:   "adopt NAMESPACE",
		Short: "Turn on enforcement in a running namespace step by step, or undo it",
		Long: `Report what governing a namespace would change: which HelmReleases get their class, what
deny mode would reject, and which mode comes next. The order is audit, warn, deny. In audit
mode the releases get their classes, so Flux upgrades those whose charts apply the class.
Neither audit nor warn rejects a Pod for its placement.

With --apply, the command sets the label affinity.cozystack.io/enforce to each mode in turn.
After each step it waits for the releases to be upgraded and evaluates the namespace again.
It stops if something would be denied; fix that and run it again.

Removing the label does not remove the values that the server added to HelmReleases, so
their Pods stay pinned. --undo lists those values, and --undo --apply removes the label and
then the values. Flux then upgrades the affected releases, which restarts their Pods.

Without --apply, nothing is written.

Exit status: 0 if the next mode rejects nothing, deny is reached, or --undo succeeded; 1 if
something must be fixed first; 2 for invalid usage; 4 if the cluster could not be read or written.`,
		Example: `  # Show what governing the namespace would change
  affinityctl adopt shop

  # Advance the mode as far as is safe
  affinityctl adopt shop --apply

  # Stop governing the namespace and remove the derived values
  affinityctl adopt shop --undo --apply`,
		Args: cmdutil.RequireArgs("the namespace to adopt", cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd, cmdutil.NameArg(args, "ns", "namespace", "namespaces"))
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.Apply, "apply", false, "make the changes instead of only reporting them")
	f.BoolVar(&o.undo, "undo", false, "stop governing the namespace and remove what the server derived on its HelmReleases")
	f.DurationVar(&o.Timeout, "timeout", o.Timeout, "how long to wait while no release makes progress")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "ignored; pass the namespace as an argument instead")
	return cmd
}

func (o *command) run(cmd *cobra.Command, namespace string) error {
	o.Namespace = namespace
	if o.undo {
		report, err := Undo(cmd.Context(), o.SourceFor(cmd), o.Options)
		if err != nil {
			return err
		}
		return o.Print(cmd, report, false)
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, report.Next == "" && (report.Mode != policy.Deny || report.blocked()))
}
