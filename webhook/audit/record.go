package audit

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file defines the result of a scan.

// Scan describes every workload: what is observed now, and what would happen if its Pods were
// created again.
type Scan struct {
	Workloads []*WorkloadRecord
	// Standings has an entry for each Pod template and then for each Pod. It leaves out a template
	// that adds nothing to that of its controller.
	Standings []*Standing
	// Problems lists the warnings and problems that verdicts do not show, and Notes the findings that
	// the policy does not cause. Both are sorted by reason and message.
	Problems, Notes []Problem
	// Unread lists what could not be read, so that a problem may have been missed.
	Unread []error

	all    []Standing // includes the templates that Standings leaves out
	unread []unreadInput
}

// Outcome says what would happen to the Pods of a workload if they were created again now.
type Outcome string

// The outcomes, from best to worst.
const (
	OutcomeRuns    Outcome = "runs"
	OutcomeUnknown Outcome = "unknown"
	OutcomePending Outcome = "pending"
	OutcomeDenied  Outcome = "denied"
)

// WorkloadRecord is the result for one workload: a top-level owner below its release, or a Pod that
// has no owner.
type WorkloadRecord struct {
	Object Object
	// Owner has the workload's labels, and those of its annotations that affect a verdict or name the
	// tool that deployed it. It is nil if the workload could not be read.
	Owner   *lineage.Object
	Release *lineage.Object
	Classes []string // of all its Pods and templates

	Observed Observed
	// Outcome is the prediction, unless an observation shows that it is worse. A pending workload has
	// a finding in Problems only if the policy is a cause.
	Outcome Outcome
	// Worst is the Pod or template that decides the Outcome, preferably a template.
	Worst     *Standing
	Standings []*Standing // its templates, then its Pods
	Problems  []*Problem  // the findings that name it or one of its Pods, including notes
	// Findings lists all that needs attention, the most severe first: what its verdicts show, and those
	// of the Problems that are about the workload and not about its release. Reports take the reason and
	// the severity from here.
	Findings []*Problem

	workloads []*Templates    // itself, and those that it controls and that lack Pods
	members   map[Object]bool // only those that a finding names
	unsaved   bool            // it comes from a manifest, so no command can fix it
}

// Includes reports whether an object that one of the Problems names is the workload, one of its
// Pods, or a workload that it controls.
func (r *WorkloadRecord) Includes(object Object) bool { return r.members[object] }

// Observed is the present state of a workload.
type Observed struct {
	Pods    int  // unfinished Pods
	Missing int  // Pods that its controller wants and does not have
	Pending int  // Pods for which the scheduler found no node
	Gated   int  // Pods that have scheduling gates
	Idle    bool // it is suspended, finished or scaled to zero, and has no Pods
	// Denial is the latest Event about a denial, if the workload lacks Pods or has gated ones.
	Denial *corev1.Event
}

// Standing is the result for a Pod or Pod template under the current policy.
type Standing struct {
	Object Object
	Path   string // path of the template; empty for a Pod
	Node   string
	Stand
	// Source says where the classes come from that are not the release's own.
	Source string
	// Outdated has the same meaning as in a Finding.
	Outdated bool
	// Stranded is true for a Pod that has a volume outside its class.
	Stranded bool
	// Missing is the number of Pods that the controller of a template wants and does not have.
	Missing int
	// Idle is true for a template whose workload is suspended, finished or scaled to zero.
	Idle bool
	// Gated is true for a Pod that has scheduling gates. Its verdict is that on their removal.
	Gated    bool
	Workload *WorkloadRecord

	subject    *subject
	evaluation *evaluation
	// replacement is the Pod or template from which a new Pod would be built. It is nil if that is
	// not known well enough to schedule it.
	replacement *Standing
	older       bool // it is a Pod of an older revision than its replacement
	deleted     bool // it is a Pod that its DaemonSet would delete and not replace

	// The results of step 4. A workload's victims and doubt are set on each of its Pods and templates.
	unfit   *unfit // set if no node fits the new Pod
	victims string // names the Pods that would be preempted
	doubt   string // why it could not be determined whether the new Pod fits
}

// Review returns the request that was evaluated, and the verdict that it gets if its namespace is
// governed. Similar Pods share both, so the request may have the name of another Pod.
func (s *Standing) Review() (*review.Request, *review.Verdict) {
	return s.evaluation.request, &s.evaluation.verdict
}

func (s *Standing) isPod() bool { return s.subject.templates == nil }
