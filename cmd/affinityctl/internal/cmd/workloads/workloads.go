package workloads

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file summarizes each workload of a scan.

// Workload summarizes a top-level owner below its HelmRelease, if any, or a Pod that has no owner.
type Workload struct {
	Object  inventory.Object `json:"object"`
	Release string           `json:"release,omitempty"` // namespace/name of its HelmRelease
	// DeployedBy is the Helm release, Argo CD application or Flux Kustomization that its metadata names, if it has no
	// HelmRelease. Anyone who may edit the workload can set that, so it affects no verdict.
	DeployedBy *lineage.Deployer `json:"deployedBy,omitempty"`

	Classes []string `json:"classes,omitempty"`
	// ClassSource says where the classes come from that are not the release's own.
	ClassSource string `json:"classSource,omitempty"`
	// PreferredDefault is the default class that its Pods only prefer, if any.
	PreferredDefault *scan.PreferredDefault `json:"preferredDefault,omitempty"`

	State   State `json:"state"`
	Pods    int   `json:"pods"`    // unfinished Pods
	Missing int   `json:"missing"` // Pods that its controller wants and does not have
	Pending int   `json:"pending"` // Pods without a node, including those with scheduling gates
	Outside int   `json:"outside"` // Pods on a node outside their class
	// PodsUnread is true if it may have Pods that could not be read, or not be traced to it.
	PodsUnread bool `json:"-"`
	// Unschedulable is the scheduler's message in the status of a Pending Pod.
	Unschedulable string `json:"unschedulable,omitempty"`

	Verdict review.Kind `json:"verdict"` // the worst verdict on its Pods and Pod templates
	// Spared is true if a violation is admitted because of audit mode, an exemption or scheduling gates.
	Spared bool `json:"spared,omitempty"`
	// Conclusion reports whether the workload is all right.
	Conclusion scan.Conclusion `json:"conclusion"`
	// Outcome is runs, unknown, pending or denied: what would happen if its Pods were created again.
	Outcome  diagnose.Outcome `json:"outcome"`
	Findings []Finding        `json:"findings,omitempty"` // the most important one first
	// Points has the Conclusion and then the other Findings, if they need a line.
	Points []scan.Conclusion `json:"-"`

	// Readable is the object to pass to "affinityctl why"; see scan.WorkloadRecord.Readable.
	Readable inventory.Object `json:"-"`

	record  *scan.WorkloadRecord
	results []*scan.ObjectResult
}

// State is the present state of a workload's Pods: Blocked, Pending, Gated, MissingPods, Scheduled,
// NoPods or Unknown. It does not cover the health of their containers.
type State string

// The states.
const (
	Blocked      State = "Blocked"     // it lacks Pods, or cannot remove their gates, because of a denial
	Pending      State = "Pending"     // a Pod has no node
	Gated        State = "Gated"       // a Pod waits behind a scheduling gate
	MissingPods  State = "MissingPods" // it lacks Pods, but no denial is known
	Scheduled    State = "Scheduled"   // every Pod has a node
	NoPods       State = "NoPods"      // it has no Pods, and is not known to want any
	StateUnknown State = "Unknown"     // the Pods could not be read
)

// Finding is one cause with its fixes.
type Finding struct {
	Reason   review.Reason     `json:"reason"`
	Severity diagnose.Severity `json:"severity"`
	advise.Advice
}

// IsClassUnknown reports whether the workload has no known class, and may have one that could not be read.
func (w *Workload) IsClassUnknown() bool {
	return len(w.Classes) == 0 && w.PreferredDefault == nil && w.Verdict == review.Unknown
}

// CountsAsPending applies describe.CountsAsPending to the workload.
func (w *Workload) CountsAsPending() bool { return describe.CountsAsPending(w.record) }

// CountOutside returns the number of the workload's Pods that describe.CountsAsOutside accepts.
func (w *Workload) CountOutside() (count int) {
	for _, s := range w.results {
		if describe.CountsAsOutside(s) {
			count++
		}
	}
	return count
}

// newWorkload summarizes a record. podsUnread is true if the Pods could not be read.
func newWorkload(record *scan.WorkloadRecord, podsUnread bool) Workload {
	w := Workload{
		Object:        record.Object,
		Classes:       record.Classes,
		Pods:          record.Observed.Pods,
		PodsUnread:    podsUnread,
		Missing:       record.Observed.Missing,
		Unschedulable: record.Observed.Unschedulable,
		Verdict:       describe.VerdictOf(record),
		Conclusion:    record.Conclusion,
		Outcome:       record.Outcome,
		Readable:      record.Readable(),
		record:        record,
		results:       record.Results,
	}
	for _, f := range record.Findings {
		w.Findings = append(w.Findings, Finding{f.Reason, f.Severity, f.Advice})
	}
	if conclusion.NeedsEntry(record) {
		w.Points = conclusion.Points(record)
	}

	if record.Release != nil {
		w.Release = record.Release.Namespace + "/" + record.Release.Name
	} else if record.Owner != nil {
		w.DeployedBy = lineage.DeployerOf(record.Owner.Labels, record.Owner.Annotations)
	}

	for _, s := range record.Results {
		w.ClassSource = cmp.Or(w.ClassSource, s.Source)
		if isSpared(s) {
			w.Spared = true
		}
		// Observed.Pending is not used, because it counts only the Pods for which the scheduler found no node.
		if isPodResult(s) && s.Node == "" {
			w.Pending++
		}
		if s.Outside {
			w.Outside++
		}
	}
	w.PreferredDefault = scan.PreferredDefaultOf(record.Results)
	w.State = stateOf(record, w.Pending, podsUnread)
	return w
}

// stateOf returns the state of a workload. withoutNode counts its Pods without a node, gated or not.
// If several states apply, the first case below wins.
func stateOf(record *scan.WorkloadRecord, withoutNode int, podsUnread bool) State {
	seen := record.Observed
	waitsForAdmission := seen.Missing+seen.Gated > 0 // to create a Pod, or to remove its gates
	hasUngatedWithoutNode := withoutNode > seen.Gated
	switch {
	case record.Conclusion.Result == diagnose.ResultDenied && waitsForAdmission:
		return Blocked
	case hasUngatedWithoutNode:
		return Pending
	case seen.Gated > 0:
		return Gated
	case seen.Missing > 0:
		return MissingPods
	case podsUnread:
		return StateUnknown
	case seen.Pods > 0:
		return Scheduled
	}
	return NoPods
}

// Matches reports whether the workload passes a filter.
func (w *Workload) Matches(f Filter) bool {
	hasClass := f.Class == "" || slices.Contains(w.Classes, f.Class) || prefers(w.PreferredDefault, f.Class)
	hasVerdict := f.Verdict == "" || f.Verdict == string(w.Verdict)
	return hasClass && hasVerdict && (f.Node == "" || len(w.PodsOn(f.Node)) > 0)
}

// PodsOn returns the workload's Pods on a node.
func (w *Workload) PodsOn(node string) (pods []Part) {
	for _, s := range w.results {
		if s.Node == node {
			pods = append(pods, newPart(s))
		}
	}
	return pods
}

// HasPart reports whether match accepts the name of one of the workload's Pods or templates.
func (w *Workload) HasPart(match func(name string) bool) bool {
	return slices.ContainsFunc(w.results, func(s *scan.ObjectResult) bool { return match(s.Object.Name) })
}

// includes reports whether ref names the workload, or one of its Pods or templates.
func (w *Workload) includes(ref source.ObjectRef) bool {
	matches := func(o inventory.Object) bool {
		return ref.Matches(&lineage.Object{GroupKind: groupKindOf(o), Name: o.Name})
	}
	return matches(w.Object) || slices.ContainsFunc(w.results, func(s *scan.ObjectResult) bool { return matches(s.Object) })
}

func groupKindOf(o inventory.Object) schema.GroupKind {
	return schema.FromAPIVersionAndKind(o.APIVersion, o.Kind).GroupKind()
}
