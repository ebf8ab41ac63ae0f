package drain

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// Options select the node and describe the placeholder.
type Options struct {
	disruption.PlaceholderOptions
	Node            string // NAME or node/NAME
	Limit           string // RESOURCE=QUANTITY,...; by default the limit of the node's NodePool
	InUse           string // how much of Limit is in use, in the same form
	SchedulerConfig string // file with a KubeSchedulerConfiguration; optional
}

// Run sizes the placeholder for draining a node, and finds where the evicted Pods could run.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	// 1. Validate the options.
	placeholder, err := o.NewPlaceholder(src)
	if err != nil {
		return nil, err
	}
	limit, err := o.parseLimit()
	if err != nil {
		return nil, err
	}
	scheduler, err := src.ReadScheduler(o.SchedulerConfig)
	if err != nil {
		return nil, err
	}

	// 2. Read the cluster or the snapshot, and note what is missing from it.
	node := source.TrimKind(o.Node, "node", "nodes", "no")
	// From here on, src is a copy that adds the owners of Pods to owners while it reads a snapshot.
	src, owners := src.CollectOwners()
	loaded, err := loadState(ctx, src, node)
	if err != nil {
		return nil, err
	}
	loaded.coverage.AddPriorityClass(o.PriorityClass)
	coverageNotes, err := loaded.coverageNotes()
	if err != nil {
		return nil, err
	}
	if err := o.CheckCluster(loaded.State); err != nil {
		return nil, err
	}
	candidate, err := loaded.Survey.Candidate() // the node to drain, with its Pods
	if err != nil {                             // it can only be surge.ErrNoNode
		return nil, source.NotFound("Node "+node, "node %q not found", node)
	}
	unread := loaded.unreadNotes()

	// 3. Choose the placeholder's size. Without --limit, the node's NodePool limits it.
	mode, classes, modeNotes := o.ChooseMode(loaded.State, candidate.Node)
	var limitNotes []string
	if limit == nil {
		limit, limitNotes, err = disruption.PoolLimit(loaded.State, candidate.Node)
		if err != nil {
			return nil, err
		}
		if loaded.Unread("", state.NodePool) != nil { // if the node is in a pool, its limit is unknown
			unread = append(unread, limitNotes...)
		}
	}

	// 4. Predict the replacements of the evicted Pods, and simulate the drain with them.
	predictor, err := disruption.NewPredictor(ctx, src, loaded.State, owners, &loaded.replicas, candidate)
	if err != nil {
		return nil, err
	}
	placeholder.Admit = predictor.AdmitPlaceholder
	simulation, err := surge.Audit(&surge.Question{
		Snapshot:     loaded.Placement(),
		Survey:       loaded.Survey,
		Mode:         mode,
		Placeholder:  placeholder,
		Budget:       limit,
		Scheduler:    scheduler,
		ClassOf:      disruption.ClassSelectors(loaded.State),
		Replacements: predictor.Replacements,
	})
	if err != nil {
		return nil, err
	}

	// 5. Build the report.
	notes := slices.Concat(coverageNotes, output.MapSlice(modeNotes, output.Note.String), limitNotes, predictor.Notes())
	report := newReport(simulation, predictor.Unreplaced, classes, notes)
	report.EmptyDir = disruption.EmptyDirPods(candidate)
	report.cautions = placeholderCautions(simulation)

	// 6. Decide whether the drain can go ahead. If a placeholder cannot secure room for the Pods, one simulated order is
	// not enough. They must fit in every order.
	causes := report.findCauses(simulation, predictor, unread)
	if len(report.cautions) > 0 && isCertain(causes) {
		drained := newDrainedOverlay(loaded.Placement(), simulation, candidate, scheduler)
		causes = append(causes, contentionCauses(simulation, drained)...)
	}
	report.Certain = isCertain(causes)
	report.Summary.Causes = disruption.GroupCauses(causes)
	report.Summary.Headline = report.headline(report.Summary.Causes)

	// 7. Add the notes. Missing input that is a cause is not repeated.
	inputNotes := slices.DeleteFunc(slices.Concat(coverageNotes, limitNotes), func(note string) bool { return slices.Contains(unread, note) })
	report.Summary.Notes = slices.Concat(report.cautions, report.placeholderNotes(simulation, predictor), modeNotes,
		output.NewNotes(caveats(simulation), inputNotes, predictor.Remarks()))
	return report, nil
}

// newDrainedOverlay returns the cluster after the evictions of a simulated drain.
func newDrainedOverlay(snapshot *placement.Snapshot, sim *surge.Report, candidate *surge.Candidate, scheduler *placement.Scheduler) *placement.Overlay {
	unreplaced := output.MapSlice(candidate.Unreplaced(), func(pod *corev1.Pod) types.NamespacedName { return client.ObjectKeyFromObject(pod) })
	machines := output.MapSlice(sim.Machines, func(place surge.Place) types.NamespacedName { return place.Pod })
	drained := snapshot.Drain(sim.Candidate, append(slices.Concat(sim.Leaving, unreplaced), sim.Earlier), machines...)
	drained.Scheduler = scheduler
	return drained
}

// loadState reads the objects that the simulation needs, from files or from the cluster.
func loadState(ctx context.Context, src *source.Source, node string) (*drainState, error) {
	fromSnapshot := len(src.Files) > 0
	loaded := &drainState{Survey: surge.NewSurvey(node), candidate: node}
	if fromSnapshot {
		loaded.coverage = source.NewCoverage()
	}

	read, err := disruption.Load(ctx, src, state.Options{
		Whole:   append(source.CoverageKinds(), state.AffinityClass, state.Node, state.NodePool),
		Observe: state.Observer{Object: loaded.observe},
	})
	if err != nil {
		return nil, err
	}
	loaded.State = read

	// What a snapshot lacks is reported in notes. In a cluster, these kinds must be readable.
	if fromSnapshot {
		return loaded, nil
	}
	return loaded, source.RequireKinds(read, "", append(state.Placing(), state.DisruptionBudget, state.AffinityClass)...)
}
