// Package workloads implements "affinityctl workloads", which lists workloads and HelmReleases with their
// class and verdicts.
//
// A workload without a HelmRelease shows the Helm release or Argo CD application that its metadata names. The command
// succeeds even if the user may not read nodes or other kinds than Pods. A user who may not read all namespaces gets
// the namespace of the current context.
package workloads

import (
	"fmt"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the workloads command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewListFlags()}
	cmd := &cobra.Command{
		Use:   "workloads [KIND/NAME | RELEASE]",
		Short: "Show workloads and HelmReleases with their class, state and verdict",
		Long: `Show each workload with its AffinityClass, the state of its Pods, and the worst verdict
that they would get if they were created now. The workloads of a HelmRelease share one
row. Name a workload, a release, or "-" for the workloads without one, to list each Pod
and template.

The exit status is 1 if a verdict is unknown or needed data could not be read, and 2 if
the named object does not exist.`,
		Example: `  # List those with a Pod or template that would be denied
  affinityctl workloads --verdict Denied

  # Describe one workload
  affinityctl workloads deployment/web -n shop`,
		Args: cobra.MaximumNArgs(2),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringVar(&o.Filter.Class, "class", "", "only workloads and releases that require or prefer this AffinityClass")
	f.StringVar(&o.Filter.Verdict, "verdict", "", "only workloads and releases with this verdict: NotGoverned (no class), Allowed, Warned, Denied or Unknown")
	f.StringVar(&o.Filter.Node, "node", "", "only workloads and releases with Pods on this node; also lists those Pods")
	o.AddSnapshotFlags(cmd)
	o.AddRuleFlags(cmd)
	o.AddFlags(cmd, "namespace to read (default: all namespaces, or \"default\" with a RELEASE)")
	// If the arguments name a HelmRelease, -A selects the namespace that has it.
	o.AddObjectSearchFlag(cmd, func(args []string) (source.ObjectRef, bool) {
		object, _ := cmdutil.ObjectArg(args) // run reports invalid arguments
		name := releaseName(object)
		namesRelease := name != "" && !namesWorkload(object)
		return source.ObjectRef{Kind: "helmrelease", Name: name}, namesRelease
	})
	o.FallBackToContextNamespace(cmd, "Pod")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	name, err := cmdutil.ObjectArg(args)
	if err != nil {
		return err
	}
	o.Name = name

	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if apierrors.IsForbidden(err) && *o.Namespace == "" {
		return exit.Unavailable(fmt.Errorf("%w; select your namespace with -n", err))
	}
	if err != nil {
		return err
	}

	return o.Print(cmd, report, report.incomplete)
}
