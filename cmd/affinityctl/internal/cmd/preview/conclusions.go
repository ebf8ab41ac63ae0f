package preview

import (
	"context"
	"fmt"
	"slices"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file handles a manifest of a workload that exists already. The preview places each new Pod, but does not
// model the whole rollout: for example, the volumes that old Pods keep attached. The scan of "affinityctl impact"
// does. So Run calls scanStored after the preview, and addConclusions lets the scan overrule the preview's items.

// withReplicas returns a manifest whose spec.replicas is overridden, if its kind has that field.
func withReplicas(d manifest.Document, replicas *int) manifest.Document {
	if replicas != nil && hasReplicas(d.Object.GroupKind) {
		// The preview has decoded the manifest, so it is valid JSON.
		d.JSON, _ = jsonpatch.MergePatch(d.JSON, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, *replicas))
	}
	return d
}

// isStored reports whether a document is a built-in workload that is known to exist.
func (s *previewState) isStored(ctx context.Context, d *manifest.Document) bool {
	if !isBuiltInWorkload(d.Object.GroupKind) || !change.IsApplied(*d) {
		return false
	}

	stored, _ := s.findStoredVersion(ctx, d.Object) // previewState.update reports what could not be listed
	return len(stored) > 0
}

// appliedScan is the scan after applying manifests that change existing workloads.
type appliedScan struct {
	after    *scan.Scan
	existing []*scan.WorkloadRecord // the workloads of the manifests that exist already
}

// scanStored scans the cluster as it would be after applying the manifests. It returns false if they have no existing
// workload. It also does so if the scan is skipped or fails, and then adds a note to s.gapNotes. A failure marks the
// preview as incomplete.
func (s *previewState) scanStored(ctx context.Context, src *source.Source, replicas *int, scheduler *placement.Scheduler) (appliedScan, bool) {
	var documents []manifest.Document
	var namespaces []string
	existing := map[inventory.Object]bool{}
	for _, d := range s.documents {
		documents = append(documents, withReplicas(*d, replicas))
		if s.isStored(ctx, d) {
			existing[inventory.ObjectOf(d)] = true
			namespaces = append(namespaces, d.Object.Namespace)
		}
	}
	if len(existing) == 0 {
		return appliedScan{}, false
	}
	// Without Namespaces the scan would conclude nothing.
	if s.isSnapshot() && s.Count(state.Namespace) == 0 {
		s.gapNotes = append(s.gapNotes, "the snapshot has no Namespaces: the rollouts of existing workloads are not checked as in affinityctl impact")
		return appliedScan{}, false
	}

	slices.Sort(namespaces)
	after, err := scanChange(ctx, src, documents, slices.Compact(namespaces), scheduler)
	if err != nil {
		s.gapNotes = append(s.gapNotes, "the rollouts of the existing workloads were not evaluated: "+err.Error())
		s.partial = true
		return appliedScan{}, false
	}
	records := slices.DeleteFunc(slices.Clone(after.Workloads), func(r *scan.WorkloadRecord) bool { return !existing[r.Object] })
	return appliedScan{after: after, existing: records}, true
}

// scanChange scans the namespaces as they would be after applying the documents.
func scanChange(ctx context.Context, src *source.Source, documents []manifest.Document, namespaces []string, scheduler *placement.Scheduler) (*scan.Scan, error) {
	quiet := src.WithoutWarnings() // the first load has printed the warnings
	options := change.InventoryFor(documents)
	options.Scheduler = scheduler
	options.WorksWithoutClasses = true
	in, err := quiet.OpenInventory(ctx, options, evaluate.Options{Running: true})
	if err != nil {
		return nil, err
	}

	for _, namespace := range namespaces {
		if err := in.LoadPolicy(ctx, namespace); err != nil {
			return nil, err
		}
		if err := in.LoadWorkloads(ctx, namespace); err != nil {
			return nil, err
		}
	}

	predicted, err := change.Predict(ctx, in, documents)
	if err != nil {
		return nil, err
	}
	return predicted.After, nil
}

// addConclusions adds the scan's conclusions to the report. If the worst verdict among the items of a
// workload contradicts the scan, the scan takes precedence. For example, each new Pod may fit although the
// rollout cannot finish.
func (r *Report) addConclusions(records []*scan.WorkloadRecord, o *Options) {
	for _, record := range records {
		items := slices.DeleteFunc(slices.Clone(r.Items), func(i Item) bool { return i.workload != record.Object })
		if len(items) == 0 { // the workload wants no Pods
			continue
		}

		// The scan does not know the overrides that are no field of the manifest, so it cannot excuse what they cause.
		kind := schema.FromAPIVersionAndKind(record.Object.APIVersion, record.Object.Kind).GroupKind()
		hasOtherOverrides := len(o.Nodes)+len(o.Priorities) > 0 || o.Replicas != nil && !hasReplicas(kind)
		if hasOtherOverrides && worstOf(items) != placement.Fits {
			continue
		}
		r.Records = append(r.Records, record)

		agreeing := verdictsFor(record)
		if !slices.Contains(agreeing, worstOf(items)) {
			mostFitting := agreeing[0]
			r.overrule(record, mostFitting)
		}
	}
	r.Conclusions = conclusion.List(r.Records)
}

// overrule replaces the verdict of a workload's items with that of the scan. For MayFit the items stay, because
// their nodes help to explain the doubt. For any other verdict the nodes would mislead, so a single item with
// the scan's advice replaces the items.
func (r *Report) overrule(record *scan.WorkloadRecord, verdict placement.Verdict) {
	isOfWorkload := func(i Item) bool { return i.workload == record.Object }
	if verdict == placement.MayFit {
		for n := range r.Items {
			if item := &r.Items[n]; isOfWorkload(*item) {
				item.Verdict = verdict
				item.Code = verdict.Code()
			}
		}
		return
	}

	first := slices.IndexFunc(r.Items, isOfWorkload)
	// Informative suppresses the remark that binary affinity has no effect.
	withoutNodes := &placement.Preview{Object: placement.Ref(record.Object), Verdict: verdict, Profile: r.Items[first].Profile, Informative: true}
	item := newInterner().item(withoutNodes)
	item.Advice = record.Conclusion.Advice
	item.IsWorkload = true
	item.workload = record.Object

	r.Items = slices.DeleteFunc(r.Items, isOfWorkload)
	r.Items = slices.Insert(r.Items, first, item)
}

// verdictsFor returns the verdicts that agree with the conclusion about a workload, the most fitting one first.
func verdictsFor(record *scan.WorkloadRecord) []placement.Verdict {
	switch record.Conclusion.Result {
	case diagnose.ResultDenied, diagnose.ResultPending:
		return []placement.Verdict{placement.Unsatisfiable, placement.NoCapacity}
	case diagnose.ResultMayStayPending, diagnose.ResultPreempts:
		return []placement.Verdict{placement.NoCapacity, placement.Unsatisfiable}
	case diagnose.ResultUnknown, diagnose.ResultCapacity:
		return []placement.Verdict{placement.MayFit, placement.NoCapacity, placement.Unsatisfiable}
	}
	return []placement.Verdict{placement.Fits}
}
