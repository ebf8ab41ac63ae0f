package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/preview"
)

// drainOptions select the node and describe the placeholder.
type drainOptions struct {
	reserving
	node      string // NAME or node/NAME
	limit     string // RESOURCE=QUANTITY,...; by default the limit of the node's NodePool
	inUse     string // how much of Limit is in use, in the same form
	scheduler string // file with a KubeSchedulerConfiguration; optional
}

// drainCommand holds the parsed flags.
type drainCommand struct {
	commonFlags
	drainOptions
	absorb bool
}

func (o *drainCommand) run(cmd *cobra.Command, args []string) error {
	o.node = args[0]
	if err := o.reserving.complete(cmd.Flags(), o.format.Format == manifestFormat); err != nil {
		return err
	}
	report, err := runDrain(cmd.Context(), o.sourceFor(cmd), o.drainOptions)
	if err != nil {
		return err
	}
	return o.answer(cmd, report)
}

func newDrain() *cobra.Command {
	o := &drainCommand{commonFlags: newFlags(manifestFormat)}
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
		Args:              needing("the node to drain", cobra.ExactArgs(1)),
		ValidArgsFunction: o.namesOf(state.Node),
		RunE:              o.run,
	}
	f := cmd.Flags()
	o.reserving.addFlags(f)
	f.StringVar(&o.limit, "limit", "", "limit to hold the reservation to, such as cpu=64,memory=256Gi; by default that of the node's NodePool; a check beforehand, not an invariant")
	f.StringVar(&o.inUse, "in-use", "", "what is in use of the limit; nothing by default")
	f.BoolVar(&o.absorb, "require-absorb", false, "exit with 1 when a node that could take the reservation refuses a Pod or, if none could, the rest of the cluster does")
	schedulerFlag(f, &o.scheduler)
	o.bindFiles(cmd, "snapshot", "", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.bind(cmd, "namespace of the placeholder")
	return cmd
}

// runDrain sizes the placeholder for draining a node, and finds where the evicted Pods could run.
func runDrain(ctx context.Context, src *source, o drainOptions) (*preview.Drain, error) {
	placeholder, err := o.placeholder(src)
	if err != nil {
		return nil, err
	}
	budget, err := o.budget()
	if err != nil {
		return nil, err
	}
	scheduler, err := src.scheduler(o.scheduler)
	if err != nil {
		return nil, err
	}
	node := trimKind(o.node, "node", "nodes", "no")
	world, err := drainWorld(ctx, src, node)
	if err != nil {
		return nil, err
	}
	world.Seen.Class(o.priorityClass)
	lacking, err := world.Lacking()
	if err != nil {
		return nil, err
	}
	if err := o.knownPriority(world.State); err != nil {
		return nil, err
	}
	candidate, err := world.Survey.Candidate()
	if err != nil {
		return nil, fmt.Errorf("node %q not found", node)
	}
	mode, classes, notes := o.mode(world.State, candidate.Node)
	lacking = append(lacking, notes...)
	sure := world.Told()
	if budget == nil {
		sure = sure && (candidate.Node.Labels[surge.PoolLabel] == "" || world.Unread("", state.NodePool) == nil)
		if budget, notes, err = preview.PoolLimit(world.State, candidate.Node); err != nil {
			return nil, err
		}
		lacking = append(lacking, notes...)
	}
	audit, err := surge.Audit(&surge.Question{
		Snapshot: world.Placement(), Survey: world.Survey, Mode: mode, Budget: budget, Scheduler: scheduler, ClassOf: preview.Contracts(world.State), Placeholder: placeholder,
	})
	if err != nil {
		return nil, err
	}
	report := preview.NewDrain(audit, preview.Known{Lacking: lacking, Classes: classes})
	report.Certain = report.Covered() && sure
	return report, nil
}

// answer writes the report, or says why not; with 1 where it is not what --require-absorb asks.
func (o *drainCommand) answer(cmd *cobra.Command, report *preview.Drain) error {
	short := o.absorb && !report.Certain
	if short && o.format.Format == manifestFormat && report.HasManifest() {
		return exit{code: exitNo, err: fmt.Errorf("no placeholder for %s is printed: it is not sure to give every Pod a place, as --require-absorb asks; -o text says why", report.Candidate)}
	}
	if err := o.write(cmd, report); err != nil {
		return err
	}
	if short {
		return exit{code: exitNo}
	}
	return nil
}

func (o *drainCommand) write(cmd *cobra.Command, report *preview.Drain) error {
	switch {
	case o.format.Format != manifestFormat:
		return o.format.Write(cmd.OutOrStdout(), report)
	case report.HasManifest():
		return report.Manifest(cmd.OutOrStdout())
	case len(report.Refused) > 0:
		return exit{code: exitNo, err: fmt.Errorf("no placeholder for %s: %s", report.Candidate, report.Refused[0].Reason)}
	}
	if report.Alone() {
		return exit{code: exitNo, err: fmt.Errorf("no placeholder for %s: only Machines have to leave it, and a Pod reserves nothing for them; -o text says where they could go", report.Candidate)}
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "no Pod of %s has to land elsewhere: there is nothing to reserve\n", report.Candidate)
	return nil
}

// drainWorld is what is there, of files or of a cluster.
func drainWorld(ctx context.Context, src *source, node string) (*preview.World, error) {
	var seen *preview.Seen
	if len(src.files) > 0 {
		seen = preview.NewSeen()
	}
	w := preview.NewWorld(node, seen)
	options := state.Options{Whole: append(preview.Whole(), state.AffinityClass, state.NodePool), Observe: state.Observer{Object: w.Object}}
	kinds := append(state.Placing(), state.DisruptionBudget, state.AffinityClass)
	read, err := src.known(ctx, options, append(kinds, state.NodePool)...)
	if err == nil && len(src.files) == 0 {
		err = need(read, "", kinds...)
	}
	w.State = read
	return w, err
}
