// Package drain implements "affinityctl drain", which sizes the placeholder for a node drain and
// finds where the Pods could go.
package drain

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// manifestFormat is the placeholder alone, to be applied.
const manifestFormat output.Format = "manifest"

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	requireAbsorb bool
}

// New returns the drain command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(manifestFormat)}
	cmd := &cobra.Command{
		Use:   "drain NODE",
		Short: "Size the reservation that a drain needs, and say what it is worth",
		Long: `Size the placeholder Pod that reserves room before a node is drained, and say
which nodes could take it and whether the Pods that leave could really run there,
or anywhere else; of a cluster or, with --snapshot, of what "kubectl get -A -o yaml
nodes,pods,namespaces,resourcequotas,priorityclasses,poddisruptionbudgets,affinityclasses"
printed, and where the cluster has Machines, also machines.kairon.zyvor.dev; what
such a dump lacks is noted, and one without any Pods is refused.
Nothing is written and nothing is evicted: -o manifest prints the
placeholder, to be applied once the node is cordoned. Its image is the one of
--image; what the nodes tell of their images is not taken for it, as anyone who
may run a Pod has a say in that. Admission is not asked: "affinityctl audit -A" says
which Pods it would not let come back.

The placeholder asks for what the Pods request. With --whole-node it asks for all
that the node has beside its DaemonSets, which narrows the set of occupied hosts
that take it and then refuse a Pod; the report names those that are left. Without
the flag, it does so when every AffinityClass that contains the node sets
spec.surge.wholeNodeReservation.

Exit codes: 0 whatever was found, 1 with --require-absorb when some Pod has no
place, nothing can be reserved, or PodDisruptionBudgets, Machines, Namespaces that a term
selects or the node's NodePool were not read (-o manifest prints nothing then), and
with -o manifest when the reservation is refused, 2 the question was bad, 4 the cluster could not be read.`,
		Example: `  # what would happen to the Pods of n1
  affinityctl drain n1

  # reserve room for them
  kubectl cordon n1
  affinityctl drain n1 --whole-node -o manifest --image example.com/pause:3 | kubectl apply -f -`,
		Args:              cmdutil.RequireArgs("the node to drain", cobra.ExactArgs(1)),
		ValidArgsFunction: o.CompleteNames(state.Node),
		RunE:              o.run,
	}
	f := cmd.Flags()
	o.PlaceholderOptions.AddPlaceholderFlags(f)
	f.StringVar(&o.Limit, "limit", "", "limit to hold the reservation to, such as cpu=64,memory=256Gi; by default that of the node's NodePool; a check beforehand, not an invariant")
	f.StringVar(&o.InUse, "in-use", "", "what is in use of the limit; nothing by default")
	f.BoolVar(&o.requireAbsorb, "require-absorb", false, "exit with 1 when a node that could take the reservation refuses a Pod or, if none could, the rest of the cluster does")
	cmdutil.AddSchedulerFlag(f, &o.SchedulerConfig)
	o.AddFileFlags(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.AddFlags(cmd, "namespace of the placeholder")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	o.Node = args[0]
	if err := o.PlaceholderOptions.CompleteFromFlags(cmd.Flags(), o.Format.Format == manifestFormat); err != nil {
		return err
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.printAndExit(cmd, report)
}

// printAndExit writes the report, or says why not; with 1 where it is not what --require-absorb asks.
func (o *command) printAndExit(cmd *cobra.Command, report *Report) error {
	short := o.requireAbsorb && !report.Certain
	if short && o.Format.Format == manifestFormat && report.HasManifest() {
		return exit.Error{Code: exit.CodeNegative, Err: fmt.Errorf("no placeholder for %s is printed: it is not sure to give every Pod a place, as --require-absorb asks; -o text says why", report.Candidate)}
	}
	if err := o.print(cmd, report); err != nil {
		return err
	}
	if short {
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}

func (o *command) print(cmd *cobra.Command, report *Report) error {
	switch {
	case o.Format.Format != manifestFormat:
		return o.Format.Write(cmd.OutOrStdout(), report)
	case report.HasManifest():
		return report.WriteManifest(cmd.OutOrStdout())
	case len(report.Refused) > 0:
		return exit.Error{Code: exit.CodeNegative, Err: fmt.Errorf("no placeholder for %s: %s", report.Candidate, report.Refused[0].Reason)}
	}
	if report.OnlyMachines() {
		return exit.Error{Code: exit.CodeNegative, Err: fmt.Errorf("no placeholder for %s: only Machines have to leave it, and a Pod reserves nothing for them; -o text says where they could go", report.Candidate)}
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "no Pod of %s has to land elsewhere: there is nothing to reserve\n", report.Candidate)
	return nil
}

// AddPlaceholderFlags adds the placeholder flags. Call CompleteFromFlags after parsing.
func (r *PlaceholderOptions) AddPlaceholderFlags(f *pflag.FlagSet) {
	f.Bool("whole-node", false, "ask for all that a node has beside its DaemonSets; wins over the classes of the node")
	f.StringArrayVar(&r.RequireSame, "require-same", nil, "label whose value a host must share with the node; may be repeated")
	f.BoolVar(&r.NoRequireSame, "no-require-same", false, "let the placeholder go where the Pods may not: do not require the labels, such as the zone, by which they or their volumes are bound")
	f.StringArrayVar(&r.MaintenanceTaints, "maintenance-taint", nil, "key of a taint by which you mark nodes under maintenance, which the placeholder is not to tolerate; may be repeated")
	f.StringVar(&r.Image, "image", "", "image of the placeholder, one that only waits, such as the pause image of your nodes; -o manifest and -o script need it")
	f.StringVar(&r.PriorityClass, "priority-class", "", "PriorityClass of the placeholder; one of low value lets the Pods that leave preempt it")
}

// CompleteFromFlags applies the flags whose presence matters, and validates --image. needsImage is set if the
// output will be applied. The image is never taken from node status, because anyone who can run a
// Pod on a node can add images to it.
func (r *PlaceholderOptions) CompleteFromFlags(f *pflag.FlagSet, needsImage bool) error {
	if needsImage && !f.Changed("image") {
		return errors.New("--image: name an image that only waits, such as the pause image of your nodes")
	}
	if r.Image != strings.TrimSpace(r.Image) || r.Image == "" && f.Changed("image") {
		return fmt.Errorf("--image %q names no image", r.Image)
	}
	if !f.Changed("whole-node") {
		return nil
	}
	whole, err := f.GetBool("whole-node")
	r.WholeNode = &whole
	return err
}
