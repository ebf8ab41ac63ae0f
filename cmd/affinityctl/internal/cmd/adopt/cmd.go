// Package adopt implements "affinityctl adopt", which moves a running namespace to deny mode step by
// step, or undoes that.
package adopt

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	undo, allNamespaces bool
}

// New returns the adopt command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(), Options: Options{Timeout: 10 * time.Minute}}
	cmd := &cobra.Command{
		Use:   "adopt NAMESPACE",
		Short: "Turn on enforcement in a namespace step by step, or undo it",
		Long: `Report what governing a namespace would change: which HelmReleases get their class, what
deny mode would reject, and which mode comes next. The order is audit, warn, deny. In audit
mode the releases get their classes, so Flux upgrades those whose charts apply the class.
Neither audit nor warn rejects a Pod for its placement.

With --apply, the command sets the label affinity.cozystack.io/enforce to each mode in turn.
After each step it waits for the releases to be upgraded and evaluates the namespace again.
It stops if something would be denied or a Pod is Pending because of its class; fix that and
run it again. It simulates a restart of the workloads that would move, together and among
the Pods of all namespaces. It takes no step if a Pod would then stay Pending or preempt
another, or if that could not be determined. --force goes on if the class is only full at the
moment, Pods would be preempted, or the result is unknown.

With --inject, Pods are evaluated as they would be after injection, and the first step also
sets the label affinity.cozystack.io/inject. Running Pods move only when they are recreated.

Removing the label does not remove the values that the server added to HelmReleases, so
their Pods stay pinned. --undo lists those values, and --undo --apply removes both labels,
the values, and the namespace's default class and allow-list (except a tenant's). Flux then
upgrades the affected releases, which restarts their Pods. It prints the commands that remove
the class from workloads.
--undo --inject turns off only injection, unless deny mode would then reject Pods.
Nothing is undone if a recreated Pod would then stay Pending, for example because it needs
the toleration of its class.

Without --apply, nothing is written.

Exit status: 0 if the next mode rejects nothing, deny is reached, or --undo succeeded; 1 if
something must be fixed first; 2 for invalid usage; 4 if the cluster could not be read or written.`,
		Example: `  # Show what governing the namespace would change
  affinityctl adopt shop

  # Advance the mode as far as is safe
  affinityctl adopt shop --apply

  # Do the same, and have the server add the class to every new Pod
  affinityctl adopt shop --inject --apply

  # Stop governing the namespace and remove the derived values
  affinityctl adopt shop --undo --apply`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case o.allNamespaces:
				return errors.New("adopt changes one namespace at a time; run affinityctl audit -A to assess all of them")
			case len(args) == 0 && *o.Source.Namespace != "":
				return nil
			}
			return cmdutil.RequireArgs("the namespace to adopt", cobra.ExactArgs(1))(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return o.run(cmd, *o.Source.Namespace)
			}
			return o.run(cmd, cmdutil.NameArg(args, "ns", "namespace", "namespaces"))
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.Apply, "apply", false, "make the changes instead of only reporting them")
	f.BoolVar(&o.undo, "undo", false, "stop governing the namespace and remove what the server derived on its HelmReleases")
	f.BoolVar(&o.Inject, "inject", false, "also turn on injection, which adds the class to new Pods; with --undo, turn off only injection")
	f.BoolVar(&o.AllowEmptyClass, "allow-empty-class", false, "go on although a class has no nodes, for node pools that scale from zero")
	f.BoolVar(&o.Force, "force", false, "go on although a restart may find its class full, would preempt Pods, or could not be predicted")
	f.DurationVar(&o.Timeout, "timeout", o.Timeout, "how long to wait while no release makes progress")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace to adopt, if there is no argument")
	f.BoolVarP(&o.allNamespaces, "all-namespaces", "A", false, "not supported: namespaces are adopted one at a time")
	return cmd
}

func (o *command) run(cmd *cobra.Command, namespace string) error {
	o.Namespace = namespace
	if o.undo {
		report, err := Undo(cmd.Context(), o.SourceFor(cmd), o.Options)
		if err != nil {
			return err
		}
		return o.Print(cmd, report, report.Blocking != nil || report.Stranded != nil)
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, report.failed())
}
