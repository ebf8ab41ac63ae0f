package scan

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ImpactReport describes the effect of a policy change. It is the JSON output of affinityctl impact.
type ImpactReport struct {
	Summary   ImpactSummary  `json:"summary"`
	Namespace string         `json:"namespace,omitempty"` // the namespace that was read; empty for all
	Changes   []ImpactChange `json:"changes"`             // sorted by release and object
	Notes     []string       `json:"notes,omitempty"`     // what could not be read
	// Rejected explains why the API server would reject parts of the change.
	Rejected []string `json:"rejected,omitempty"`
	// Openings lists the nodes that namespaces may use only after the change. They do not count as worse.
	Openings []Opening `json:"openings,omitempty"`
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

// ImpactChange describes an object whose verdict changes or could not be determined.
type ImpactChange struct {
	Release string           `json:"release"` // namespace/name; empty for none
	Object  inventory.Object `json:"object"`
	Path    string           `json:"path,omitempty"` // path of the Pod template in the object
	// Creator is set if the change applies only when this account creates the Pod.
	Creator string `json:"creator,omitempty"`
	// Unless lists the exempt accounts to which the change does not apply.
	Unless []string `json:"unless,omitempty"`
	Before Stand    `json:"before"`
	After  Stand    `json:"after"`
	// Effect describes what no verdict shows: a change to what the class adds to new Pods, or a wait
	// for an autoscaler.
	Effect string `json:"effect,omitempty"`
	// Workload is the top-level owner of Object. It is zero for a release.
	Workload inventory.Object `json:"workload,omitzero"`
	// Advice is about the problem that the object has after the change.
	advise.Advice
	// Cause is set if the change keeps a new Pod Pending. LacksRoom is true if that Pod would fit on empty nodes.
	Cause     *Cause `json:"cause,omitempty"`
	LacksRoom bool   `json:"lacksRoom,omitempty"`
	// Correction is the first of the Fixes as a value, if that corrects the change. It is meant for affinityctl.
	Correction correction.Correction `json:"-"`
	// LeavesPlatform is true if the result is unknown because the Pods can get nodes of another architecture or
	// operating system. It is meant for affinityctl.
	LeavesPlatform bool `json:"-"`

	inDoubt bool // the result is unknown, whatever the two scans have found
}

// Stand is the result of evaluating one object against the policy.
type Stand struct {
	Verdict review.Kind   `json:"verdict"`
	Reason  review.Reason `json:"reason,omitempty"` // empty if the namespace is not governed
	Code    int32         `json:"code"`
	Class   string        `json:"class"`
	Outside bool          `json:"outside"` // the Pod runs on a node outside its class or, in a predicted change, can start on one
	Message string        `json:"message,omitempty"`
	// Injected is true if injection adds the class to a new Pod.
	Injected bool `json:"injected,omitempty"`
	// Prefers is the default class that a new Pod only prefers. It is set only for a predicted change.
	Prefers string `json:"prefers,omitempty"`
	// Pending explains why a new Pod would not be scheduled. It is set only for a predicted change.
	Pending string `json:"pending,omitempty"`
	// Preempts names the Pods that the scheduler would evict for a new Pod, and Unknown explains why it could
	// not be determined whether a new Pod would be scheduled. Both are set only for a predicted change.
	Preempts string `json:"preempts,omitempty"`
	Unknown  string `json:"unknown,omitempty"`
	// Capacity explains why a new Pod may lack room. It is set only for a predicted change.
	Capacity string `json:"capacity,omitempty"`
	// Reserved names the class on whose reserved node the Pod runs without being allowed to. It is
	// set only for a predicted change.
	Reserved string `json:"reserved,omitempty"`
	// Evicted explains why a change of its node removes a running Pod. Mismatch explains that the node's labels no
	// longer match the Pod's node constraints. Both are set only after a predicted change.
	Evicted  string `json:"evicted,omitempty"`
	Mismatch string `json:"mismatch,omitempty"`
	// Stale explains that a Pod without a node can be scheduled on nodes that it may not use. It is set only for a
	// predicted change.
	Stale string `json:"stale,omitempty"`

	Release *lineage.Object  `json:"-"` // the release that the object belongs to, or nil
	details *compare.Details // set only for a predicted change
}

// Conclusions returns what the change makes worse for the object, the worst first. Only the first has the Advice.
func (c *ImpactChange) Conclusions() (found []Conclusion) {
	for _, r := range c.toCompareChange().Regressions() {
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
func WorstChange(changes []*ImpactChange) (worst *ImpactChange) {
	var worstConclusion Conclusion
	for _, c := range changes {
		var conclusion Conclusion // it has no severity, so any regression is worse
		if regressions := c.Conclusions(); regressions != nil {
			conclusion = regressions[0]
		}

		order := conclusion.Compare(worstConclusion)
		if worst == nil || order < 0 || order == 0 && c.isTemplate() && !worst.isTemplate() {
			worst, worstConclusion = c, conclusion
		}
	}
	return worst
}

func (c *ImpactChange) isTemplate() bool { return c.Path != "" }

// Stranded returns the part of the report that is about Pods which would be denied or could no longer be scheduled,
// or nil if there are none. If includeRisks is set, it also includes the Pods that would preempt others or whose
// result could not be predicted.
func (r *ImpactReport) Stranded(includeRisks bool) *ImpactReport {
	part := *r
	part.Changes = nil
	part.Summary = ImpactSummary{Judged: r.Summary.Judged}

	for _, c := range r.Changes {
		compared := c.toCompareChange()
		isStopped := compared.Causes(diagnose.ResultDenied) || compared.Causes(diagnose.ResultPending)

		// A Pod that found no node before the change cannot do worse, even if its new result is unknown.
		wasPending := c.Before.Pending != ""
		isInDoubt := compared.After.Has(diagnose.ResultUnknown) && !wasPending

		switch {
		case isStopped || (includeRisks && compared.Causes(diagnose.ResultPreempts)):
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

// Shown is the maximum number of names that a message lists before it is truncated.
const Shown = advise.MaxNames
