package preview

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/nodepool"
)

// Options select what to place, in exactly one way: Manifests, Object or Pending.
type Options struct {
	Manifests []string          // files of the Pods, workloads and Machines to place; "-" is standard input
	Object    *source.ObjectRef // an existing workload, Pod, Machine or owner of workloads
	Pending   bool              // every Pod and Machine that has no node
	Elsewhere bool              // exclude the current node of Object

	Nodes           []string // consider only these nodes
	Priorities      []string // overrides, as NAME=N or KIND/NAME=N
	Replicas        *int     // Pods per object; nil for what the object specifies
	Explain         bool     // evaluate every node at every stage
	Strict          bool     // reject unknown and duplicate fields; a snapshot without Pods makes the report incomplete
	CountPods       bool     // count Pods in the terms, spread and load of Machines
	Profile         string   // one of placement.Profiles
	SchedulerConfig string   // file with a KubeSchedulerConfiguration; optional
	MaxReasons      int      // per Pod in the text output; 0 for all
	// MaxEvaluations limits Pods times nodes, and with it memory. 0 selects the default.
	MaxEvaluations int
	// MaxValues limits the JSON values of all Pods together, and with them memory. 0 selects the default.
	MaxValues int
}

// Run reports on which nodes Pods could be scheduled, and why not on the others.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	// 1. Validate the options.
	existing, err := o.selectExisting()
	if err != nil {
		return nil, err
	}
	if !slices.Contains(placement.Profiles(), placement.Profile(o.Profile)) {
		return nil, fmt.Errorf("unknown profile %q; use %s or %s", o.Profile, placement.KubeScheduler, placement.LeastLoaded)
	}
	if err := files.CheckStdinOnce(slices.Concat(o.Manifests, src.Files, []string{o.SchedulerConfig})...); err != nil {
		return nil, err
	}
	scheduler, err := src.ReadScheduler(o.SchedulerConfig)
	if err != nil {
		return nil, err
	}
	overrides, err := parsePriorities(o.Priorities)
	if err != nil {
		return nil, err
	}

	// 2. Load the cluster or the snapshot.
	namesObject := o.Object != nil
	loaded, err := loadState(ctx, src, existing, namesObject)
	if err != nil {
		return nil, err
	}
	if err := o.checkNodes(loaded.Placement().NodeNames()); err != nil {
		return nil, err
	}

	// 3. Filter and score the nodes for each Pod.
	requests, ranked, err := o.rank(ctx, src, loaded, overrides, placement.Options{
		Profile: placement.Profile(o.Profile), Scheduler: scheduler, Nodes: o.Nodes, Explain: o.Explain, CountPods: o.CountPods,
	})
	if err != nil {
		return nil, err
	}

	// 4. Build one item for each Pod.
	report := newReport(ranked, o.MaxReasons)
	for i, preview := range ranked {
		loaded.completeItem(&report.Items[i], requests[preview.Index], preview, o.Explain)
	}

	// 5. If the manifests change existing workloads, add what a scan concludes about them.
	fromManifests := len(o.Manifests) > 0
	var applied appliedScan
	var isApplied bool
	if fromManifests {
		applied, isApplied = loaded.scanStored(ctx, src, o.Replicas, scheduler)
		report.addConclusions(applied.existing, &o)
	}

	// 6. Name the NodePools that may add a node for the Pods that fit nowhere.
	if isApplied {
		loaded.addNodePoolsAfter(applied.after, report.Items)
	} else if err := loaded.addPresentNodePools(ctx, src, report.Items, fromManifests); err != nil {
		loaded.gapNotes = append(loaded.gapNotes, "Karpenter's NodePools were not evaluated: "+err.Error())
	}

	report.pending = o.Pending
	if o.Pending && len(ranked) == 0 {
		report.Notes = []string{"no Pod or Machine is waiting for a node"}
	}
	inputNotes := loaded.notes()
	report.Notes = slices.Concat(report.Notes, existing.notes(), admissionNotes(requests), output.MapSlice(inputNotes, output.Note.String))
	report.Remarks = append(inputNotes, output.NewNotes(existing.notes(), loaded.admissionRemarks(requests))...)
	report.Incomplete = o.isIncomplete(loaded, len(ranked))
	return report, nil
}

// completeItem adds to an item what the placement does not know: its workload, whether a new node could
// help it, and the advice for a Pod that fits nowhere.
func (s *previewState) completeItem(item *Item, request *placement.Request, preview *placement.Preview, explain bool) {
	item.workload = s.workloadOf[request]
	item.Rejected = request.Admission.Rejected
	isRejected := item.Rejected != ""
	isPod := request.Pod != nil // otherwise it is a Machine
	fitsNowhere := len(preview.Candidates) == 0

	reachesScheduler := isPod && request.NodeName == "" && !isRejected
	if fitsNowhere && reachesScheduler && !isOverQuota(preview) {
		item.needsNode = request.Pod
	}

	if explain && isPod {
		item.omitFixes(source.ReservedForOthers(s.State, request.Pod.Namespace, s.Placement().NodeObjects()))
		item.omitFixes(s.startingNodes())
		item.omitFixes(s.evictingNodes(request.Pod))
		item.omitFixes(s.nodesReservedByLabels(request.Pod.Spec.NodeSelector))
	}

	switch {
	case isRejected:
		item.Advice = s.model.Rejection(request)
	case fitsNowhere && !preview.Running: // a Pod that keeps running where it is needs no candidate
		item.Problem = preview.Aggregate()
	}
}

// isIncomplete reports whether something that could change the verdict was not evaluated.
func (o *Options) isIncomplete(s *previewState, previewed int) bool {
	onlyIdle := previewed == 0 && len(s.idle) > 0 // there are workloads, but none wants a Pod now
	if onlyIdle || s.partial || len(s.unevaluated) > 0 {
		return true
	}
	// A snapshot may lack a Namespace that an affinity term selects, or may have no Pods at all.
	if len(s.coverage.NamespaceNotes(s.State)) > 0 {
		return true
	}
	return o.Strict && s.coverage.AssumesEmptyNodes(s.State, o.CountPods)
}

// rank previews the Pods of the manifests or of the named workload, or the selected existing Pods and
// Machines.
func (o *Options) rank(ctx context.Context, src *source.Source, s *previewState, overrides *priorityOverrides, options placement.Options) ([]*placement.Request, []*placement.Preview, error) {
	if !s.existing.selected() {
		wanted, err := o.requests(ctx, src, s, overrides)
		if err != nil {
			return nil, nil, err
		}
		return wanted, placement.Rank(s.Placement(), wanted, options), nil
	}

	if o.Replicas != nil {
		return nil, nil, errors.New("--replicas applies only to manifests and workloads, and not to existing Pods or Machines")
	}
	wanted, err := s.existing.requests(ctx, s)
	if err != nil {
		return nil, nil, err
	}

	// Take the existing Pods and Machines off their nodes, so that they do not compete with themselves.
	remaining := s.existing.removeFrom(s.Placement())
	remaining.Scheduler = options.Scheduler
	ranked := remaining.Rank(overrides.applyAll(wanted), options)
	return wanted, ranked, overrides.checkAllUsed()
}

// startingNodes returns the nodes that have a startup taint, or another one that passes by itself. A cordon does not.
func (s *previewState) startingNodes() map[string]bool {
	passes := func(t corev1.Taint) bool { return taints.IsTransient(t.Key) && t.Key != corev1.TaintNodeUnschedulable }
	nodes := state.Objects[*corev1.Node](s.State, state.Node)

	starting := map[string]bool{}
	for i, started := range nodepool.Read(s.State).WithoutStartupTaints(nodes) {
		starting[started.Name] = len(started.Spec.Taints) < len(nodes[i].Spec.Taints) || slices.ContainsFunc(started.Spec.Taints, passes)
	}
	return starting
}

// evictingNodes returns the nodes with a NoExecute taint that a Pod does not tolerate. An admin may be emptying them.
func (s *previewState) evictingNodes(pod *corev1.Pod) map[string]bool {
	evicts := func(t corev1.Taint) bool {
		return t.Effect == corev1.TaintEffectNoExecute && !taints.IsTolerated(&t, pod.Spec.Tolerations...)
	}

	evicting := map[string]bool{}
	for _, node := range state.Objects[*corev1.Node](s.State, state.Node) {
		evicting[node.Name] = slices.ContainsFunc(node.Spec.Taints, evicts)
	}
	return evicting
}

// nodesReservedByLabels returns the nodes that would join a reserved class if they got the labels. Other Pods use
// those nodes, and no taint would keep them off.
func (s *previewState) nodesReservedByLabels(added labels.Set) map[string]bool {
	joining := map[string]bool{}
	for _, class := range s.State.Policy().Exclusive() {
		for _, node := range s.Placement().NodeObjects() {
			labelled := *node
			labelled.Labels = labels.Merge(node.Labels, added)
			if class.Has(&labelled) && !class.Has(node) {
				joining[node.Name] = true
			}
		}
	}
	return joining
}

// omitFixes removes the fixes for nodes that the Pod should not be sent to, such as reserved or starting ones.
func (i *Item) omitFixes(nodes map[string]bool) {
	for n := range i.Matrix {
		if nodes[i.Matrix[n].Node] {
			i.Matrix[n].Fix = ""
		}
	}
}

// isOverQuota reports whether a quota dropped nodes. A new node would not help then.
func isOverQuota(p *placement.Preview) bool {
	return slices.ContainsFunc(p.Stages, func(s placement.Stage) bool { return s.Name == placement.StageQuota && len(s.Dropped) > 0 })
}

// admissionNotes returns the distinct notes on what admission did to the Pods.
func admissionNotes(requests []*placement.Request) (notes []string) {
	seen := map[string]bool{}
	for _, r := range requests {
		for _, note := range r.Admission.Notes {
			if !seen[note] {
				seen[note] = true
				notes = append(notes, note)
			}
		}
	}
	return notes
}

// admissionRemarks returns those of the admissionNotes that a user can act on.
func (s *previewState) admissionRemarks(requests []*placement.Request) (remarks []string) {
	if s.model == nil {
		return nil
	}
	for _, r := range requests {
		remarks = append(remarks, s.model.Remarks(r)...)
	}
	return remarks
}

// checkNodes rejects a --node that does not exist, so that a typo is not reported as a Pod that fits
// nowhere.
func (o *Options) checkNodes(known []string) error {
	var unknown []string
	for _, name := range o.Nodes {
		if !slices.Contains(known, name) {
			unknown = append(unknown, fmt.Sprintf("%q", name))
		}
	}
	if len(unknown) > 0 {
		return fmt.Errorf("--node: node %s not found", strings.Join(unknown, ", "))
	}
	return nil
}
