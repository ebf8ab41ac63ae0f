package scan

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// ImpactReport describes the effect of a policy change. It is the JSON output of affinityctl impact.
type ImpactReport struct {
	Summary   ImpactSummary    `json:"summary"`
	Namespace string           `json:"namespace,omitempty"` // the namespace that was read; empty for all
	Changes   []compare.Change `json:"changes"`             // sorted by release and object
	Notes     []string         `json:"notes,omitempty"`     // what could not be read
	// Rejected explains why the API server would reject parts of the change.
	Rejected []string `json:"rejected,omitempty"`
	// Openings lists the nodes that namespaces may use only after the change. They do not count as worse.
	Openings []compare.Opening `json:"openings,omitempty"`
	// Caveats lists what the prediction assumes.
	Caveats []string `json:"caveats,omitempty"`
	// Rollouts lists the workloads whose rollout the change starts. It is meant for affinityctl.
	Rollouts []inventory.Object `json:"-"`
	// After is the scan of all namespaces that were read, with the change applied. If the change makes a workload
	// worse, its Conclusion is the worst of the Conclusions of its Changes.
	After *Scan `json:"-"`
}

// ImpactSummary counts Pods, Pod templates and releases.
type ImpactSummary struct {
	Judged  int `json:"judged"`
	Worse   int `json:"worse"`   // denied, warned about, Pending, evicted, short of room or outside their class because of the change
	Other   int `json:"other"`   // changed in another way, usually for the better
	Unknown int `json:"unknown"` // could not be evaluated
}

// ConclusionsOf returns what a change makes worse for one object, the worst first. Only the first has the Advice.
func ConclusionsOf(c *compare.Change) (found []Conclusion) {
	for _, r := range c.Regressions() {
		found = append(found, Conclusion{Result: r.Result, Reason: r.Reason, Severity: r.Severity, ByPolicy: true})
	}
	if found != nil {
		found[0].Advice = c.Advice
	}
	return found
}

// WorstChange returns the change that decides about a workload, given those of its Pods and templates: the one with the
// worst Conclusion. A template wins a tie with a Pod, because the template is what the user has to fix. It returns nil
// if there are no changes.
func WorstChange(changes []*compare.Change) (worst *compare.Change) {
	var worstConclusion Conclusion
	for _, c := range changes {
		var conclusion Conclusion // it has no severity, so any regression is worse
		if regressions := ConclusionsOf(c); regressions != nil {
			conclusion = regressions[0]
		}

		order := conclusion.Compare(worstConclusion)
		if worst == nil || order < 0 || order == 0 && c.IsTemplate() && !worst.IsTemplate() {
			worst, worstConclusion = c, conclusion
		}
	}
	return worst
}

// Stranded returns the part of the report that is about Pods which would be denied or could no longer be scheduled,
// or nil if there are none. If includeRisks is set, it also includes the Pods that would preempt others or whose
// result could not be predicted.
func (r *ImpactReport) Stranded(includeRisks bool) *ImpactReport {
	part := *r
	part.Changes = nil
	part.Summary = ImpactSummary{Judged: r.Summary.Judged}

	for _, c := range r.Changes {
		isStopped := c.Causes(diagnose.ResultDenied) || c.Causes(diagnose.ResultPending)

		// A Pod that found no node before the change cannot do worse, even if its new result is unknown.
		wasPending := c.Before.Pending != ""
		isInDoubt := c.After.Has(diagnose.ResultUnknown) && !wasPending

		switch {
		case isStopped || (includeRisks && c.Causes(diagnose.ResultPreempts)):
			part.Summary.Worse++
		case includeRisks && isInDoubt:
			part.Summary.Unknown++
		default:
			continue
		}
		part.Changes = append(part.Changes, c)
	}

	if part.Changes == nil {
		return nil
	}
	return &part
}

// setChanges fills r.Changes and r.Summary, and updates the conclusions in r.After. It sorts result.Changes in place.
func (r *ImpactReport) setChanges(result *compare.Differences) {
	slices.SortStableFunc(result.Changes, func(a, b *compare.Change) int {
		return cmp.Or(
			cmp.Compare(a.Release, b.Release),
			cmp.Compare(a.Object.Namespace, b.Object.Namespace),
			cmp.Compare(a.Object.Kind, b.Object.Kind),
			cmp.Compare(a.Object.Name, b.Object.Name),
		)
	})

	r.Summary.Judged = result.Compared // all evaluated objects, including those whose result stays the same
	r.Changes = make([]compare.Change, 0, len(result.Changes))
	for _, c := range result.Changes {
		*r.Summary.counterOf(c)++
		r.Changes = append(r.Changes, *c)
	}

	// r.After is the whole scan after the edit. The admission server omits it, because its warnings list only r.Changes.
	if r.After != nil {
		r.overwriteWorsenedConclusions()
	}
}

// counterOf returns the field that counts a change.
func (s *ImpactSummary) counterOf(c *compare.Change) *int {
	switch {
	case c.IsUnknown():
		return &s.Unknown
	case c.IsWorse():
		return &s.Worse
	}
	return &s.Other
}

// overwriteWorsenedConclusions replaces the Conclusion of each workload in r.After that the edit makes worse. For example,
// if the edit leaves one Pod outside its class and gets the template denied, the Conclusion of the workload is Denied.
func (r *ImpactReport) overwriteWorsenedConclusions() {
	byWorkload := map[inventory.Object][]*compare.Change{}
	for i := range r.Changes {
		c := &r.Changes[i]
		byWorkload[c.Workload] = append(byWorkload[c.Workload], c)
	}

	for _, record := range r.After.Workloads {
		if changes := byWorkload[record.Object]; changes != nil {
			if regressions := ConclusionsOf(WorstChange(changes)); regressions != nil {
				record.Conclusion = regressions[0]
			}
		}
	}
}
