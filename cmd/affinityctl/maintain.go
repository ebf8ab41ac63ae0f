package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/preview"
)

// scriptFormat is the plan as commands of kubectl.
const scriptFormat output.Format = "script"

// maintainOptions select the nodes in exactly one way: by name, by class or by selector.
type maintainOptions struct {
	reserving
	nodes     []string // NAME or node/NAME
	class     string
	selector  string
	parallel  int    // how many nodes to maintain at a time; at least 1
	resume    bool   // treat nodes that are not cordoned as done
	rolling   bool   // let nodes that are still waiting for maintenance take Pods
	scheduler string // file with a KubeSchedulerConfiguration; optional
}

// maintainCommand holds the parsed flags.
type maintainCommand struct {
	commonFlags
	maintainOptions
	sure bool
}

func (o *maintainCommand) run(cmd *cobra.Command, args []string) error {
	o.nodes = args
	if err := o.reserving.complete(cmd.Flags(), o.format.Format == scriptFormat); err != nil {
		return err
	}
	report, err := runMaintain(cmd.Context(), o.sourceFor(cmd), o.maintainOptions)
	if err != nil {
		return err
	}
	return o.write(cmd, report)
}

func newMaintain() *cobra.Command {
	o := &maintainCommand{commonFlags: newFlags(scriptFormat)}
	cmd := &cobra.Command{
		Use:   "maintain NODE... | --class NAME | -l SELECTOR",
		Short: "Plan the maintenance of several nodes, one after another",
		Long: `Plan how several nodes are cordoned, drained, maintained and put back: in which
order, what is reserved before each, where its Pods and Machines go, which
PodDisruptionBudgets hold them up and for how many rounds, and above all what stops
it. The nodes are hosts for nobody until they are back, so nothing moves twice; what
the order given would cost is told beside. Of a cluster, read with your own rights,
or with --snapshot of what "kubectl get -A -o yaml
nodes,pods,namespaces,resourcequotas,priorityclasses,poddisruptionbudgets,affinityclasses"
printed; what could not be read is named, and then the plan is not known to work.
Nothing is written: -o script prints the commands of kubectl, for you to run. Admission is
not asked: "affinityctl audit -A" says which Pods it would not let come back.

Exit codes: 0 whatever was found, 1 with --require-absorb when the plan is not sure
to work (-o script prints nothing then), 2 the question was bad, 4 the cluster could not be read.`,
		Example: `  # two nodes, and what would become of their Pods
  affinityctl maintain n1 n2

  # a rack, two nodes at a time, as commands to run
  affinityctl maintain -l rack=r7 --parallel 2 -o script --image example.com/pause:3 > plan.sh

  # what is left of it, after a pause
  affinityctl maintain -l rack=r7 --resume`,
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
			return o.namesOf(state.Node)(cmd, nil, begun) // each argument is one
		},
		RunE: o.run,
	}
	f := cmd.Flags()
	f.StringVar(&o.class, "class", "", "AffinityClass whose nodes are to be maintained")
	f.StringVarP(&o.selector, "selector", "l", "", "labels of the nodes that are to be maintained, as for kubectl")
	f.IntVar(&o.parallel, "parallel", 1, "nodes to maintain at a time")
	f.BoolVar(&o.resume, "resume", false, "go on with a plan that was begun: nodes that are not cordoned are done")
	f.BoolVar(&o.rolling, "rolling", false, "where the other nodes have no room, let as few nodes as need be take Pods until it is their turn; these Pods move twice")
	f.BoolVar(&o.sure, "require-absorb", false, "exit with 1 unless every Pod and Machine is sure to have a place, and nothing stops the plan")
	o.reserving.addFlags(f)
	schedulerFlag(f, &o.scheduler)
	o.bindFiles(cmd, "snapshot", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.bind(cmd, "namespace of the placeholders")
	return cmd
}

// runMaintain plans the order in which several nodes are drained, and where their Pods go.
func runMaintain(ctx context.Context, src *source, o maintainOptions) (*preview.Maintenance, error) {
	placeholder, err := o.placeholder(src)
	if err == nil {
		err = o.asked()
	}
	if err != nil {
		return nil, err
	}
	scheduler, err := src.scheduler(o.scheduler)
	if err != nil {
		return nil, err
	}
	line := output.NewProgress(src.stderr)
	defer line.End()
	site, read, err := o.look(ctx, src, line)
	if err != nil {
		return nil, err
	}
	nodes, err := o.choose(src, read)
	if err != nil {
		return nil, err
	}
	if err := o.knownPriority(read); err != nil {
		return nil, err
	}
	q := &maintenance.Question{
		Parallel: o.parallel, Rolling: o.rolling, Scheduler: scheduler, Placeholder: placeholder, ClassOf: preview.Contracts(read),
		Mode: func(node *corev1.Node) surge.Mode { mode, _, _ := o.mode(read, node); return mode },
		Told: func(drains int) { line.Say("%d drains gone through", drains) },
	}
	site.Ask(q, read, nodes.names)
	plan, err := maintenance.Make(q)
	if err != nil {
		return nil, err
	}
	line.End()
	unread, notes := site.Unread(read)
	notes = slices.Concat(notes, site.Waits(), emptied(read, nodes.names))
	if !o.rolling && plan.Cost.Unplaced > plan.Given.Unplaced {
		notes = append(notes, "more would have a place if some of the nodes took Pods until it is their turn, as --rolling lets them")
	}
	return preview.NewMaintenance(plan, o.parallel, nodes.done, unread, notes), nil
}

// asked refuses what cannot be meant.
func (o *maintainOptions) asked() error {
	ways := min(len(o.nodes), 1)
	for _, flag := range []string{o.class, o.selector} {
		ways += min(len(flag), 1)
	}
	switch {
	case ways == 0:
		return errors.New("name the nodes, or choose them with --class or --selector")
	case ways > 1:
		return errors.New("choose the nodes in one way: by name, with --class or with --selector")
	case o.parallel < 1:
		return fmt.Errorf("--parallel %d: at least one node has to be maintained at a time", o.parallel)
	case o.resume && o.rolling:
		return errors.New("--resume cannot tell nodes that are done from those that --rolling leaves open until it is their turn: name the nodes that are left")
	}
	return nil
}

// write gives the plan, and fails where it has to be sure and is not.
func (o *maintainCommand) write(cmd *cobra.Command, plan *preview.Maintenance) error {
	var err error
	switch {
	case o.format.Format != scriptFormat:
		err = o.format.Write(cmd.OutOrStdout(), plan)
	case o.sure && !plan.Works:
		return exit{code: exitNo, err: errors.New("no script is printed: the plan is not sure to work, as --require-absorb asks; -o text says why")}
	default:
		err = plan.Script(cmd.OutOrStdout(), sameCluster(o.source))
	}
	if err == nil && o.sure && !plan.Works {
		return exit{code: exitNo}
	}
	return err
}
