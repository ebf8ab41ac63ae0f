// Package adopt implements "affinityctl adopt", which moves running namespaces to deny mode step by
// step, or undoes that.
package adopt

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	selection           selection
	failOn              cmdutil.FailOn
	undo, allNamespaces bool
}

// New returns the adopt command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(), Options: Options{Timeout: 10 * time.Minute}}
	cmd := &cobra.Command{
		Use:   "adopt NAMESPACE... | -l SELECTOR",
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

It stops before deny in a namespace with node agents or cert-manager, because the admission
server may need them to recover from an outage. --force goes on.

The simulation includes the Pods that other governed namespaces have yet to move into their
classes. Several namespaces are placed together: none becomes governed or gets injection while
the Pods of another cannot move. With several names or -l, -o json prints the reports in "items".

With --inject, Pods are evaluated as they would be after injection, and the first step also
sets the label affinity.cozystack.io/inject. Running Pods move only when they are recreated.

Removing the label does not remove the values that the server added to HelmReleases, so
their Pods stay pinned. --undo lists those values, and --undo --apply removes both labels,
the values, and the namespace's default class and allow-list (except a tenant's). Flux then
upgrades the affected releases, which restarts their Pods. It lists the workloads that
still name a class.
--undo --inject turns off only injection, unless deny mode would then reject Pods.
A namespace is not undone if a recreated Pod would then be denied or stay Pending, for example
because it needs the toleration of its class. Several namespaces are evaluated together.

If another admission plugin seems to change the Pods of a namespace, the command sends the next
Pod of each workload to the API server as a dry run. That needs permission to create Pods.

Without --apply, nothing is written.

Exit status: 0 if the next mode rejects nothing, deny is reached, or --undo succeeded; 1 if
something must be fixed first; 2 for invalid usage; 4 if the cluster could not be read or written.
With --fail-on, only the listed findings cause status 1. That flag does not change which steps are taken.`,
		Example: `  # Show what governing the namespace would change
  affinityctl adopt shop

  # Advance the mode as far as is safe
  affinityctl adopt shop --apply

  # Do the same, and have the server add the class to every new Pod
  affinityctl adopt shop --inject --apply

  # Check that the namespaces without a mode fit into their classes together
  affinityctl adopt -l '!affinity.cozystack.io/enforce' --inject

  # Stop governing the namespace and remove the derived values
  affinityctl adopt shop --undo --apply`,
		Args: func(cmd *cobra.Command, args []string) error {
			hasSelector := o.selection.selector != ""
			hasNamespaceFlag := *o.Namespace != ""
			switch {
			case o.allNamespaces:
				return errors.New("name the namespaces to adopt, or select them with -l; run affinityctl audit -A to assess all of them")
			case hasSelector && (len(args) > 0 || hasNamespaceFlag):
				return errors.New("specify either namespaces or --selector, not both")
			case hasSelector || hasNamespaceFlag:
				return nil
			}
			return cmdutil.RequireArgs("the namespace to adopt", cobra.ArbitraryArgs)(cmd, args)
		},
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
			// CompleteNames offers nothing once there is an argument. Hide the arguments, because adopt takes several.
			return o.CompleteNames(state.Namespace)(cmd, nil, prefix)
		},
		RunE: o.run,
	}

	f := cmd.Flags()
	f.StringVarP(&o.selection.selector, "selector", "l", "", "adopt the namespaces that match this label selector")
	f.BoolVar(&o.Apply, "apply", false, "make the changes instead of only reporting them")
	f.BoolVar(&o.undo, "undo", false, "stop governing the namespace and remove what the server derived on its HelmReleases")
	f.BoolVar(&o.Inject, "inject", false, "also turn on injection, which adds the class to new Pods; with --undo, turn off only injection")
	f.BoolVar(&o.AllowEmptyClass, "allow-empty-class", false, "go on although a class has no nodes, for node pools that scale from zero")
	f.BoolVar(&o.Force, "force", false, "go on although a restart may find its class full, would preempt Pods, or could not be predicted, and put node agents or cert-manager in deny mode")
	f.Var(&o.failOn, "fail-on", "comma-separated findings that cause exit status 1, as in audit, or none; by default, whatever stops the next step")
	f.DurationVar(&o.Timeout, "timeout", o.Timeout, "how long to wait while no release makes progress")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace to adopt, if there is no argument")
	f.BoolVarP(&o.allNamespaces, "all-namespaces", "A", false, "not supported: name the namespaces, or select them with -l")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	if len(args) == 0 && *o.Namespace != "" {
		args = []string{*o.Namespace}
	}
	for _, arg := range args {
		o.selection.names = append(o.selection.names, source.TrimKind(arg, "ns", "namespace", "namespaces"))
	}

	src := o.SourceFor(cmd)
	namespaces, err := o.selection.read(cmd.Context(), src)
	if err != nil {
		return err
	}

	if o.undo {
		return o.runUndo(cmd, src, namespaces)
	}

	namespaces, err = o.selection.withoutExcluded(src, namespaces)
	if err != nil {
		return err
	}
	var names []string
	for _, namespace := range namespaces {
		warnIfManaged(src.Stderr, namespace)
		names = append(names, namespace.Name)
	}

	reports, err := Run(cmd.Context(), src, o.Options, names)
	if err != nil {
		return err
	}
	return printReports(cmd, o, reports)
}

// runUndo prints the reports that there are, even if some namespaces had an error.
func (o *command) runUndo(cmd *cobra.Command, src *source.Source, namespaces []*corev1.Namespace) error {
	for _, namespace := range namespaces {
		warnIfManaged(src.Stderr, namespace)
	}

	reports, err := Undo(cmd.Context(), src, o.Options, namespaces)
	if len(reports) == 0 {
		return err
	}
	printErr := printReports(cmd, o, reports)
	return cmp.Or(err, printErr)
}

func printReports[R namespaceReport](cmd *cobra.Command, o *command, reports []R) error {
	failed := slices.ContainsFunc(reports, func(report R) bool {
		if len(o.failOn) == 0 {
			return report.failed()
		}
		return report.matches(&o.failOn)
	})
	if !o.selection.isList() { // the user named exactly one namespace
		return o.Print(cmd, reports[0], failed)
	}
	return o.Print(cmd, List[R]{Items: reports}, failed)
}
