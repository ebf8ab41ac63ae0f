package outage

import "time"

// After 25 warnings about an object, a controller sends only one Event in five minutes, so an outage can block a
// workload without any Event. A workload is therefore tracked for longer than that after each failure, whatever its
// cause. The checks last as long: if the workload is still blocked by then, a retry has caused a new Event.
const (
	checkInterval   = 30 * time.Second
	checksPerOutage = 13
	trackingTime    = checksPerOutage * checkInterval
)

// failures holds the times of the latest failures of a workload, by their cause. A new watch sends the existing Events in
// any order.
type failures struct{ lastOutage, lastDenial time.Time }

// blockedWorkloads tracks the workloads that have recently failed to create a Pod. Only those that an outage may have
// blocked are checked.
type blockedWorkloads struct{ checkQueue[failures] }

// add records an Event about a workload. Only one that an outage has caused starts the checks. A later denial ends them,
// because it shows that the controller has reached the server since. The DenialRetrier then takes over.
func (b *blockedWorkloads) add(w workload, cause failureCause, failedAt time.Time) {
	b.noteEvent(w, func(t *tracked[failures], _ bool) {
		switch {
		case cause == byOutage && !failedAt.Before(t.state.lastOutage):
			t.checksLeft, t.state.lastOutage = checksPerOutage, failedAt
		case cause == byDenial && failedAt.After(t.state.lastDenial):
			t.state.lastDenial = failedAt
		}
		if t.state.lastDenial.After(t.state.lastOutage) {
			t.checksLeft = 0
		}
	})
}

// noteOutage starts the checks of every tracked workload.
func (b *blockedWorkloads) noteOutage() {
	everywhere := func(string) bool { return true }
	b.update(everywhere, func(t *tracked[failures]) { t.checksLeft, t.state.lastOutage = checksPerOutage, time.Now() })
}

// checkSoon makes the checks of a namespace's workloads due, if they have any left.
func (b *blockedWorkloads) checkSoon(namespace string) {
	b.update(func(each string) bool { return each == namespace }, func(t *tracked[failures]) { t.lastCheck = time.Time{} })
}

// probeInterval drops the workloads whose tracking has ended. It returns how often to probe for an outage, or zero if no
// workload is left.
func (b *blockedWorkloads) probeInterval(isDenied func(workload) bool) (interval time.Duration) {
	b.expire(trackingTime, func(w workload, t *tracked[failures]) {
		switch {
		case t.checksLeft > 0 || !isDenied(w):
			interval = roundInterval
		case interval == 0: // denials can last for ever, and each probe is a review
			interval = checkInterval
		}
	})
	return interval
}
