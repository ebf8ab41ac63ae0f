package outage

import "time"

// A change of the policy gives each denied workload a few checks, so that a failed request does not lose the change.
const (
	denialCheckInterval = 10 * time.Second
	checksPerChange     = 3
)

// checkResult is what the check of a denied workload has found.
type checkResult struct {
	// recovered is true if the workload lacks no Pod, or is gone.
	recovered bool
	// retriedDespite is the denial that the leader expected when it last retried the workload, if any.
	retriedDespite string
}

// deniedWorkloads tracks the workloads whose Pods the server denies, with the results of their last checks. A controller
// keeps trying, and its Events keep its workload here for as long as the denial lasts.
type deniedWorkloads struct{ checkQueue[checkResult] }

// add records a denial. Only the first one starts the checks, because the policy may have changed before its Event
// arrived. Each retry causes another Event, which must not cause another retry.
func (d *deniedWorkloads) add(w workload) {
	d.noteEvent(w, func(t *tracked[checkResult], isNew bool) {
		if isNew || t.state.recovered {
			t.checksLeft, t.state = checksPerChange, checkResult{}
		}
	})
}

// isDenied reports whether a workload was denied recently, and has not been seen to recover.
func (d *deniedWorkloads) isDenied(w workload) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	t := d.byNamespace[w.Namespace][w]
	return t != nil && !t.state.recovered
}

// notePolicyChange starts the checks of the workloads in the affected namespaces.
func (d *deniedWorkloads) notePolicyChange(affects func(namespace string) bool) {
	d.update(affects, func(t *tracked[checkResult]) { t.checksLeft = checksPerChange })
}

// hasDue drops the workloads whose Events have stopped, and reports whether a check may be due.
func (d *deniedWorkloads) hasDue() bool {
	hasChecksLeft := false
	d.expire(maxEventAge, func(_ workload, t *tracked[checkResult]) { hasChecksLeft = hasChecksLeft || t.checksLeft > 0 })
	return hasChecksLeft && d.queue.Len() > 0
}

// setResult records the result of a check that was taken in this round. isLast ends the checks until the next change.
func (d *deniedWorkloads) setResult(w workload, result checkResult, isLast bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	t := d.byNamespace[w.Namespace][w]
	t.state = result
	if isLast {
		t.checksLeft = 0
	}
}
