package outage

import (
	"sync"
	"time"
)

// A change of the policy gives each denied workload a few checks, so that a failed request does not lose the change.
const (
	denialCheckInterval = 10 * time.Second
	checksPerChange     = 3
)

// denial is the state of a denied workload.
type denial struct {
	checksLeft int
	lastCheck  time.Time
	lastEvent  time.Time
	lastResult checkResult
}

// checkResult is what the check of a denied workload has found.
type checkResult struct {
	// recovered is true if the workload lacks no Pod, or is gone.
	recovered bool
	// retriedDespite is the denial that the leader expected when it last retried the workload, if any.
	retriedDespite string
}

// deniedWorkloads tracks the workloads whose Pods the server denies. A controller keeps trying, and its Events keep
// its workload here for as long as the denial lasts. It is safe for concurrent use.
type deniedWorkloads struct {
	mu          sync.Mutex
	byNamespace map[string]map[workload]*denial
}

// add records a denial. Only the first one starts the checks, because the policy may have changed before its Event
// arrived. Each retry causes another Event, which must not cause another retry.
func (d *deniedWorkloads) add(w workload) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.byNamespace == nil {
		d.byNamespace = map[string]map[workload]*denial{}
	}
	if d.byNamespace[w.Namespace] == nil {
		d.byNamespace[w.Namespace] = map[workload]*denial{}
	}

	workloads := d.byNamespace[w.Namespace]
	if workloads[w] == nil {
		if len(workloads) == maxTrackedPerNamespace {
			return
		}
		workloads[w] = &denial{checksLeft: checksPerChange}
	}

	state := workloads[w]
	state.lastEvent = time.Now()
	if state.lastResult.recovered {
		state.checksLeft, state.lastResult = checksPerChange, checkResult{}
	}
}

// isDenied reports whether a workload was denied recently, and has not been seen to recover.
func (d *deniedWorkloads) isDenied(w workload) bool {
	d.mu.Lock()
	defer d.mu.Unlock()

	state := d.byNamespace[w.Namespace][w]
	return state != nil && !state.lastResult.recovered
}

// notePolicyChange starts the checks of the workloads in the affected namespaces.
func (d *deniedWorkloads) notePolicyChange(affects func(namespace string) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	for namespace, workloads := range d.byNamespace {
		if !affects(namespace) {
			continue
		}
		for _, state := range workloads {
			state.checksLeft = checksPerChange
		}
	}
}

// due drops the workloads whose Events have stopped. It returns those to check now, with their last results.
func (d *deniedWorkloads) due() map[workload]checkResult {
	d.mu.Lock()
	defer d.mu.Unlock()

	due := map[workload]checkResult{}
	for namespace, workloads := range d.byNamespace {
		limit := len(due) + maxDuePerNamespace
		for w, state := range workloads {
			switch {
			case state.checksLeft == 0 && time.Since(state.lastEvent) >= maxEventAge:
				delete(workloads, w)
			case state.checksLeft > 0 && time.Since(state.lastCheck) >= denialCheckInterval && len(due) < limit:
				due[w] = state.lastResult
			}
		}
		if len(workloads) == 0 {
			delete(d.byNamespace, namespace)
		}
	}
	return due
}

// countCheck records the check of a workload that is due. isLast ends its checks until the next change.
func (d *deniedWorkloads) countCheck(w workload, result checkResult, isLast bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	state := d.byNamespace[w.Namespace][w]
	state.checksLeft--
	state.lastCheck, state.lastResult = time.Now(), result
	if isLast {
		state.checksLeft = 0
	}
}
