package maintain

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file runs "affinityctl maintain", which plans the maintenance of several nodes. Before each drain, the
// plan creates a placeholder: an idle Pod that reserves capacity on another node for the evicted Pods.

// Options select the nodes in exactly one way: by name, by class or by selector.
type Options struct {
	disruption.PlaceholderOptions
	Nodes           []string // NAME or node/NAME
	Class           string
	Selector        string
	Parallel        int    // how many nodes to maintain at a time; at least 1
	Resume          bool   // treat nodes that are not cordoned as done
	Rolling         bool   // let nodes that are still waiting for maintenance take Pods
	SchedulerConfig string // file with a KubeSchedulerConfiguration; optional
}

// Run plans the order in which several nodes are drained, and where their Pods go.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	// 1. Validate the options.
	placeholder, err := o.NewPlaceholder(src)
	if err != nil {
		return nil, err
	}
	if err := o.validate(); err != nil {
		return nil, err
	}
	scheduler, err := src.ReadScheduler(o.SchedulerConfig)
	if err != nil {
		return nil, err
	}

	// 2. Read the cluster or the snapshot, and select the nodes.
	progress := output.NewProgress(src.Stderr)
	defer progress.End()
	src, owners := src.CollectOwners() // load then fills owners, if it reads a snapshot
	objects, read, err := o.load(ctx, src, progress)
	if err != nil {
		return nil, err
	}
	nodes, err := o.selectNodes(src, read)
	if err != nil {
		return nil, err
	}
	if err := o.CheckCluster(read); err != nil {
		return nil, err
	}

	// 3. Predict the replacements of the evicted Pods, and make the plan with them.
	q := &maintenance.Question{
		Parallel:    o.Parallel,
		Rolling:     o.Rolling,
		Scheduler:   scheduler,
		Placeholder: placeholder,
		ClassOf:     disruption.ClassSelectors(read),
		Mode: func(node *corev1.Node) surge.Mode {
			mode, _, _ := o.ChooseMode(read, node) // the other results only explain the choice
			return mode
		},
		// OnProgress is the planner's progress callback.
		OnProgress: func(drains int) { progress.Say("%d drains simulated", drains) },
	}
	objects.fillQuestion(q, read, nodes.names)
	predictor, err := disruption.NewPredictor(ctx, src, read, owners, &objects.replicas, q.Nodes...)
	if err != nil {
		return nil, err
	}
	q.Placeholder.Admit = predictor.AdmitPlaceholder
	plan, err := maintenance.Make(q)
	if err != nil {
		return nil, err
	}

	// 4. Build the report.
	unread, inputNotes := objects.unreadNotes(read)
	limitNotes, err := poolLimitNotes(read, plan)
	if err != nil {
		return nil, err
	}
	var rollingNotes []string
	if plan.IfRolling != nil {
		rollingNotes = []string{"more Pods would fit with --rolling, which lets nodes accept Pods while they wait for maintenance"}
	}
	removedTaints := findRemovedTaints(q)
	classNotes := emptiedClassNotes(read, nodes.names, plan)
	notes := slices.Concat(inputNotes, predictor.Notes(), limitNotes, objects.pendingNotes(plan.Competing), classNotes, rollingNotes,
		stayingTaintNotes(q, plan), removedTaintNotes(removedTaints))

	report := newReport(plan, predictor, o.Parallel, nodes.done, unread, notes)
	report.removedTaints = removedTaints

	// 5. Sum it up. Check the rolling plan before recommending it, because moving a Pod twice can fail its Job.
	s := &summarizer{report: report, question: q, predictor: predictor, isRolling: o.Rolling}
	if plan.IfRolling != nil {
		s.rolling = newReport(plan.IfRolling, predictor, o.Parallel, nil, nil, nil)
	}
	report.Summary = s.summarize(unread)
	report.Summary.Notes = append(s.placeholderNotes(),
		output.NewNotes(classNotes, removedTaintNotes(removedTaints), limitNotes, admissionNotes(plan), inputNotes, predictor.Remarks())...)
	return report, nil
}

// poolLimitNotes returns a note for each placeholder that needs a new node which its NodePool may
// not provision.
func poolLimitNotes(read *state.State, plan *maintenance.Plan) (notes []string, err error) {
	for i := range plan.Steps {
		for _, p := range plan.Steps[i].Placeholders {
			// No new node is needed if an existing one might fit the placeholder, or if admission would reject it.
			if len(p.Hosts) > 0 || p.Denied != "" {
				continue
			}

			node, _ := state.Object[*corev1.Node](read, state.Node, types.NamespacedName{Name: p.For})
			limit, whyNoLimit, err := disruption.PoolLimit(read, node)
			if err != nil {
				return nil, err
			}
			if limit == nil {
				notes = append(notes, whyNoLimit...)
				continue
			}

			_, short := limit.Check(&surge.Reservation{Requests: placement.Requests(p.Pod)})
			if len(short) > 0 {
				notes = append(notes, fmt.Sprintf("placeholder %s exceeds the limit of NodePool %s, so no node would be provisioned for it: %s short",
					p.Pod.Name, node.Labels[surge.PoolLabel], output.FormatQuantities(output.Quantities(short), "")))
			}
		}
	}
	return slices.Compact(notes), nil
}

// validate rejects missing and conflicting options.
func (o *Options) validate() error {
	methods := 0
	for _, used := range []bool{len(o.Nodes) > 0, o.Class != "", o.Selector != ""} {
		if used {
			methods++
		}
	}

	switch {
	case methods == 0:
		return errors.New("specify the nodes by name, with --class or with --selector")
	case methods > 1:
		return errors.New("specify the nodes in only one way: by name, with --class or with --selector")
	case o.Parallel < 1:
		return fmt.Errorf("--parallel %d: must be at least 1", o.Parallel)
	case o.Resume && o.Rolling:
		return errors.New("--resume cannot be used with --rolling, where an uncordoned node may still need maintenance; specify the remaining nodes by name")
	}
	return nil
}

// load reads the objects that a plan needs. From a live cluster it reads the nodes first, so that a
// misspelled name fails early and only the Pods of the selected nodes are kept in full.
func (o *Options) load(ctx context.Context, src *source.Source, progress *output.Progress) (*inventory, *state.State, error) {
	fromSnapshot := len(src.Files) > 0
	reportProgress := func(n int) { progress.Say("%d objects read", n) }

	// A snapshot is read in a single pass, before the nodes are selected, so keep the Pods of every node.
	var objects *inventory
	if fromSnapshot {
		everyNode := func(string) bool { return true }
		objects = newInventory(everyNode, reportProgress, source.NewCoverage())
	} else {
		nodes, err := o.readSelectedNodes(ctx, src)
		if err != nil {
			return nil, nil, err
		}
		isSelected := func(node string) bool { return slices.Contains(nodes.names, node) }
		objects = newInventory(isSelected, reportProgress, nil) // a Coverage only tracks what a snapshot lacks
	}

	read, err := disruption.Load(ctx, src, state.Options{
		Whole:   []schema.GroupKind{state.Node, state.DisruptionBudget, state.AffinityClass, state.PriorityClass, state.Namespace, state.NodePool},
		Observe: state.Observer{Object: objects.observe},
	})
	if err != nil {
		return nil, nil, err
	}
	podsRead := read.Count(state.Pod)
	if fromSnapshot && podsRead == 0 {
		return nil, nil, disruption.ErrNoPods
	}
	return objects, read, source.RequireKinds(read, "", state.Node, state.Pod)
}

// readSelectedNodes reads only the Nodes and AffinityClasses of a cluster, and selects the nodes from them.
func (o *Options) readSelectedNodes(ctx context.Context, src *source.Source) (*nodeSelection, error) {
	options := state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{state.Node}}
	read, err := src.LoadPartial(ctx, options, state.Node, state.AffinityClass)
	if err != nil {
		return nil, err
	}
	if err := source.RequireKinds(read, "", state.Node); err != nil {
		return nil, err
	}
	return o.selectNodes(src, read)
}
