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
		Long: `Report what deny mode would reject in a namespace, and whether its workloads could still
restart. With --apply, move the namespace towards deny mode as far as is safe.
"affinityctl help adoption" describes the steps, and which of them restart Pods.

The exit status is 1 if something must be fixed first, and 4 if a write fails.`,
		Example: `  # Show the plan
  affinityctl adopt shop

  # Carry it out, with injection
  affinityctl adopt shop --inject --apply

  # List the workloads that could not restart without the server
  affinityctl adopt shop --undo`,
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
	f.BoolVar(&o.Inject, "inject", false, "also turn on injection; with --undo, turn off only injection")
	f.BoolVar(&o.AllowEmptyClass, "allow-empty-class", false, "go on although a class has no nodes, for node pools that scale from zero")
	f.BoolVar(&o.Force, "force", false, "go on although a restart may lack room, would preempt Pods, or could not be predicted, and put node agents or cert-manager in deny mode")
	f.Var(&o.failOn, "fail-on", "findings that cause exit status 1, as in audit (default: whatever stops the next step)")
	f.DurationVar(&o.Timeout, "timeout", o.Timeout, "how long to wait while no release makes progress")
	o.AddRuleFlags(cmd)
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
	if o.undo && src.Settings == nil {
		// The uninstall removes the settings, and --undo is its next step. If a server still governs the namespace,
		// its NamespaceAffinity shows that, and the command fails.
		src.Rules.Scope = src.LabelledOnlyScope()
	}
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
