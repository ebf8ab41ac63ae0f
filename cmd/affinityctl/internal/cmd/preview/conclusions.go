package preview

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/impact"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file lets the scan of a change decide about the workloads in manifests that exist already. Only the scan
// models a whole rollout, including the volumes that old Pods keep attached.

// asksAboutApplying reports whether the question is what applying the manifests does. The other options ask about
// Pods or a scheduler that applying them would not give.
func (o *Options) asksAboutApplying() bool {
	hasOverrides := o.Replicas != nil || len(o.Nodes) > 0 || len(o.Priorities) > 0 || o.SchedulerConfig != ""
	return len(o.Manifests) > 0 && !hasOverrides
}

// isStored reports whether a document is a built-in workload that is known to exist.
func (w *previewState) isStored(ctx context.Context, d *manifest.Document) bool {
	kind := d.Object.GroupKind
	if workload.Path(kind) == "" || !impact.IsApplied(*d) {
		return false
	}

	stored, _ := w.findStored(ctx, workloadList{kind, d.Object.Namespace}, func(o *lineage.Object) bool { // update reports what was not listed
		return o.GroupKind == kind && o.Namespace == d.Object.Namespace && o.Name == d.Object.Name
	})
	return len(stored) > 0
}

// scanStored returns the records of the existing workloads in the manifests, as they would be after applying those.
// If the scan fails, the preview is incomplete.
func (w *previewState) scanStored(ctx context.Context, src *source.Source) []*audit.WorkloadRecord {
	var documents []manifest.Document
	var namespaces []string
	isStored := map[audit.Object]bool{}
	for _, d := range w.documents {
		documents = append(documents, *d)
		if w.isStored(ctx, d) {
			isStored[audit.ObjectOf(d)] = true
			namespaces = append(namespaces, d.Object.Namespace)
		}
	}
	if len(isStored) == 0 {
		return nil
	}
	if w.coverage != nil && w.Held(state.Namespace) == 0 { // the scan would conclude nothing
		w.unlisted = append(w.unlisted, "the snapshot has no Namespaces: the rollouts of existing workloads are not checked as in affinityctl impact")
		return nil
	}

	slices.Sort(namespaces)
	after, err := scanChange(ctx, src, documents, slices.Compact(namespaces))
	if err != nil {
		w.unlisted = append(w.unlisted, "the rollouts of the existing workloads were not evaluated: "+err.Error())
		w.partial = true
		return nil
	}
	return slices.DeleteFunc(slices.Clone(after.Workloads), func(r *audit.WorkloadRecord) bool { return !isStored[r.Object] })
}

// scanChange scans the namespaces as they would be after applying the documents.
func scanChange(ctx context.Context, src *source.Source, documents []manifest.Document, namespaces []string) (*audit.Scan, error) {
	quiet := src.WithStreams(strings.NewReader(""), io.Discard) // the first load has printed the warnings
	in, err := quiet.OpenInventory(ctx, impact.InventoryFor(documents), audit.Options{Running: true})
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

	change, err := impact.Predict(ctx, in, documents)
	if err != nil {
		return nil, err
	}
	return change.After, nil
}

// addConclusions adds the scan's conclusions, and corrects the items that suggest another answer.
func (r *Report) addConclusions(records []*audit.WorkloadRecord) {
	for _, record := range records {
		own := slices.DeleteFunc(slices.Clone(r.Items), func(i Item) bool { return i.workload != record.Object })
		if len(own) == 0 { // it wants no Pods
			continue
		}
		r.Records = append(r.Records, record)

		verdicts := verdictsFor(record)
		if !slices.Contains(verdicts, worstOf(own)) {
			r.overrule(record, verdicts[0])
		}
	}
	r.Conclusions = conclusion.List(r.Records)
}

// overrule gives the items of a workload another verdict. Their nodes still help to understand a doubt. Otherwise
// the nodes would mislead, so one item with the scan's answer replaces them.
func (r *Report) overrule(record *audit.WorkloadRecord, verdict placement.Verdict) {
	isOwn := func(i Item) bool { return i.workload == record.Object }
	if verdict == placement.MayFit {
		for n := range r.Items {
			if item := &r.Items[n]; isOwn(*item) {
				item.Verdict = verdict
				item.Code = verdict.Code()
			}
		}
		return
	}

	first := slices.IndexFunc(r.Items, isOwn)
	item := newInterner().item(&placement.Preview{Object: placement.Ref(record.Object), Verdict: verdict, Profile: r.Items[first].Profile, Informative: true})
	item.Advice = record.Conclusion.Advice
	item.IsWorkload = true
	r.Items = slices.Insert(slices.DeleteFunc(r.Items, isOwn), first, item)
}

// verdictsFor returns the verdicts that agree with the conclusion about a workload, the most fitting one first.
func verdictsFor(record *audit.WorkloadRecord) []placement.Verdict {
	switch record.Conclusion.Result {
	case audit.ResultDenied, audit.ResultPending:
		return []placement.Verdict{placement.Unsatisfiable, placement.NoCapacity}
	case audit.ResultMayStayPending, audit.ResultPreempts:
		return []placement.Verdict{placement.NoCapacity, placement.Unsatisfiable}
	case audit.ResultUnknown:
		return []placement.Verdict{placement.MayFit, placement.NoCapacity, placement.Unsatisfiable}
	}
	return []placement.Verdict{placement.Fits}
}
