package restart

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// Phase is the phase that a new Pod would have: Running if it gets a node, and Pending if it does not.
type Phase int

// The phases. The zero value is Unknown, so a Pod that nothing has examined never counts as safe.
const (
	Unknown Phase = iota
	Running
	Pending
)

// Predictions is the output of the restart stage. It has a Prediction for each Pod and template.
type Predictions map[*admit.Item]*Prediction

// Of returns the Prediction of a Pod or template. It is zero if no new Pod of it reaches the scheduler.
func (r Predictions) Of(it *admit.Item) Prediction {
	if found := r[it]; found != nil {
		return *found
	}
	return Prediction{}
}

// OfWorkload returns the Prediction of a workload's first template, or of its first Pod if it has no template. Only
// that Prediction has the fields Threatens, Displaces and DisplacedFails.
func (r Predictions) OfWorkload(w *admit.Workload) Prediction { return r.Of(w.Representative()) }

// Prediction says what would happen to a new Pod: the replacement of an existing Pod, or one created from a template.
type Prediction struct {
	Phase   Phase
	Trigger Trigger  // why it was simulated
	Failure *Failure // set if the Phase is Pending
	// Doubt says why the Phase of its workload could not be determined. RoomDoubt is set instead if more free resources
	// would remove the doubt.
	Doubt, RoomDoubt string
	// RoomReason and ImmediateClaim are as in placement.RestartResult.
	RoomReason     *placement.Reason
	ImmediateClaim string
	// DriverRisk is set only for a CronJob or a workload with no running Pod, in the Prediction that OfWorkload returns.
	// It does not affect the Phase.
	DriverRisk DriverRisk

	Victims []inventory.Object // the Pods that its workload would preempt
	Harm    Harm               // what happens to the Victims
	// Stranded has the Victims that find no other node. An entry is nil if the scan lacks the victim's workload.
	Stranded []*admit.Item

	// Displaced is true if other workloads put this one at risk: its Pods are known to fit without preemption only if
	// no other workload restarts.
	Displaced bool

	// The remaining fields describe the opposite case, in which this workload puts another one at risk.

	// Threatens is another workload that may find no node once this one has restarted, or nil.
	Threatens *admit.Workload
	// Displaces is a threatened workload outside the scanned namespaces, or nil. It is set only in a scan for
	// `affinityctl adopt`, whose report would otherwise omit that workload.
	Displaces *admit.Workload
	// DisplacedFails belongs to Displaces, not to Displaced. It is true if that workload would find no node, or is at
	// risk for another reason than free resources. It is false if that workload only may lack free resources.
	DisplacedFails bool
}

// Harm says what happens to preempted Pods.
type Harm int

// The values of Harm, from best to worst.
const (
	VictimsMayRun   Harm = iota // in some order of events, all their replacements find a node
	VictimsLackRoom             // some replacement finds no node
	VictimsAreLost              // nothing replaces one of them
)

// Failure explains why no node fits a new Pod.
type Failure struct {
	Cause  *Cause
	Blame  Blame
	Reason *placement.Reason
	// ReasonWithoutClass is why the Pod would find no node without its class. It is nil unless Blame is BlameOther.
	ReasonWithoutClass *placement.Reason
	Pod                *corev1.Pod // as the scheduler sees it
	Trigger            Trigger     // of the restart that fails
	// Unplaced counts the Pods of the workload that find no node even if all its old ones are deleted first.
	Unplaced int
	// LacksOnlyRoom is true if the restart would succeed on empty nodes.
	LacksOnlyRoom bool
	// TopologyKey is set if a spread, a Pod affinity or an anti-affinity rejects the Pod.
	TopologyKey string
	// FullForNow is true if the Pod would fit once Pods that do not restart have freed their resources, or if it IsQueued.
	FullForNow bool
	// IsQueued is true if the Pod runs to completion, and would fit once other such Pods have finished.
	IsQueued bool
	// RivalsMayStay is true if the Pod lacks room only because of running Pods that nothing is about to replace, such
	// as those on a cordoned node.
	RivalsMayStay bool
	// NoDaemonNodes is true for a DaemonSet that selects no node. It has no Pods, not Pending ones.
	NoDaemonNodes bool
}

// Blame identifies what keeps a Pod from being scheduled.
type Blame int

// The values of Blame.
const (
	BlameOther      Blame = iota // it would be Pending without its class too
	BlameConstraint              // the constraints that its author wrote to satisfy the class
	BlamePolicy                  // the class, which the webhook injects or the Helm chart renders
)
