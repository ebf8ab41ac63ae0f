package preview

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file runs "affinityctl preview", which reports the nodes that Pods can be scheduled on.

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
}

// Run reports on which nodes Pods could be scheduled, and why not on the others.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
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
	if o.asksAboutApplying() {
		if src, err = src.Rereadable(); err != nil {
			return nil, err
		}
	}
	loaded, err := loadState(ctx, src, existing, o.Object != nil)
	if err != nil {
		return nil, err
	}
	if err := o.checkNodes(loaded.Placement().NodeNames()); err != nil {
		return nil, err
	}
	requests, ranked, err := o.rank(ctx, src, loaded, overrides, placement.Options{
		Profile: placement.Profile(o.Profile), Scheduler: scheduler, Nodes: o.Nodes, Explain: o.Explain, CountPods: o.CountPods,
	})
	if err != nil {
		return nil, err
	}
	report := newReport(ranked, o.MaxReasons)
	for i, p := range ranked {
		if r := requests[p.Index]; len(p.Candidates) == 0 && r.Pod != nil && r.NodeName == "" && r.Admission.Rejected == "" && !isOverQuota(p) {
			report.Items[i].NodePools = source.MatchingNodePools(loaded.State, r.Pod)
		}
		item := &report.Items[i]
		item.workload = loaded.workloadOf[requests[p.Index]]
		if pod := requests[p.Index].Pod; o.Explain && pod != nil {
			item.omitFixes(source.ReservedForOthers(loaded.State, pod.Namespace, loaded.Placement().NodeObjects()))
		}
		if item.Rejected = requests[p.Index].Admission.Rejected; item.Rejected != "" {
			item.Advice = loaded.model.Rejection(requests[p.Index])
		} else if len(p.Candidates) == 0 && !p.Running {
			item.Problem = p.Aggregate()
		}
	}
	if o.asksAboutApplying() {
		report.addConclusions(loaded.scanStored(ctx, src))
	}

	report.Notes = slices.Concat(existing.notes(), admissionNotes(requests), loaded.notes())
	report.Incomplete = len(ranked) == 0 && len(loaded.idle) > 0 || loaded.partial || len(loaded.unevaluated) > 0 || len(loaded.coverage.NamespaceNotes(loaded.State)) > 0 ||
		o.Strict && loaded.coverage.AssumesEmptyNodes(loaded.State, o.CountPods)
	return report, nil
}

// rank previews the Pods of the manifests or of the named workload, or the selected existing Pods and
// Machines.
func (o *Options) rank(ctx context.Context, src *source.Source, w *previewState, overrides *priorityOverrides, options placement.Options) ([]*placement.Request, []*placement.Preview, error) {
	if !w.existing.selected() {
		wanted, err := o.requests(ctx, src, w, overrides)
		if err != nil {
			return nil, nil, err
		}
		return wanted, placement.Rank(w.Placement(), wanted, options), nil
	}
	if o.Replicas != nil {
		return nil, nil, errors.New("--replicas requires -f or a workload: it does not apply to existing Pods or Machines")
	}
	wanted, err := w.existing.requests(w.model, w.coverage)
	if err != nil {
		return nil, nil, err
	}
	left := w.existing.removeFrom(w.Placement())
	left.Scheduler = options.Scheduler
	return wanted, left.Rank(overrides.applyAll(wanted), options), overrides.checkAllUsed()
}

// omitFixes removes the fixes for reserved nodes, because the webhook would deny a Pod that follows one.
func (i *Item) omitFixes(reserved map[string]bool) {
	for n := range i.Matrix {
		if reserved[i.Matrix[n].Node] {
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
				seen[note], notes = true, append(notes, note)
			}
		}
	}
	return notes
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
