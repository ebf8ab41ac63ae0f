package outage

import (
	"sync"
	"time"
)

// After 25 warnings about an object, a controller sends only one Event in five minutes, so an outage can block a
// workload without any Event. A workload is therefore tracked for longer than that after each failure, whatever its
// cause. The checks last as long: if the workload is still blocked by then, a retry has caused a new Event.
const (
	checkInterval   = 30 * time.Second
	checksPerOutage = 13
	trackingTime    = checksPerOutage * checkInterval
)

// These limits keep the Events of one namespace from delaying the others, or from using up the leader's memory.
const (
	maxDuePerNamespace     = 200
	maxTrackedPerNamespace = 2000
)

type checks struct {
	left      int // zero unless an outage may have blocked the workload
	lastCheck time.Time
	lastEvent time.Time
	// lastOutage and lastDenial are the times of the latest failures with those causes. A new watch sends the existing
	// Events in any order.
	lastOutage, lastDenial time.Time
}

// blockedWorkloads tracks the workloads that have recently failed to create a Pod. It is safe for concurrent use.
type blockedWorkloads struct {
	mu          sync.Mutex
	byNamespace map[string]map[workload]*checks
}

// add records an Event about a workload. Only one that an outage has caused starts the checks. A later denial ends them,
// because it shows that the controller has reached the server since. The DenialRetrier then takes over.
func (b *blockedWorkloads) add(w workload, cause failureCause, failedAt time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.byNamespace == nil {
		b.byNamespace = map[string]map[workload]*checks{}
	}
	if b.byNamespace[w.Namespace] == nil {
		b.byNamespace[w.Namespace] = map[workload]*checks{}
	}

	workloads := b.byNamespace[w.Namespace]
	if workloads[w] == nil {
		if len(workloads) == maxTrackedPerNamespace {
			return
		}
		workloads[w] = &checks{}
	}

	c := workloads[w]
	c.lastEvent = time.Now()
	switch {
	case cause == byOutage && !failedAt.Before(c.lastOutage):
		c.left, c.lastOutage = checksPerOutage, failedAt
	case cause == byDenial && failedAt.After(c.lastDenial):
		c.lastDenial = failedAt
	}
	if c.lastDenial.After(c.lastOutage) {
		c.left = 0
	}
}

// noteOutage starts the checks of every tracked workload.
func (b *blockedWorkloads) noteOutage() {
	b.mu.Lock()
	defer b.mu.Unlock()

	for _, workloads := range b.byNamespace {
		for _, c := range workloads {
			c.left, c.lastOutage = checksPerOutage, time.Now()
		}
	}
}

// checkSoon makes the checks of a namespace's workloads due, if they have any left.
func (b *blockedWorkloads) checkSoon(namespace string) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for _, c := range b.byNamespace[namespace] {
		c.lastCheck = time.Time{}
	}
}

// due drops the workloads whose tracking has ended, and returns those to check now. The denied ones come last, because
// the end of an outage is unlikely to help them. It also returns how often to probe for an outage, which is zero if no
// workload is tracked.
func (b *blockedWorkloads) due(isDenied func(workload) bool) (due []workload, probeInterval time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()

	var dueDenied []workload
	onlyDenials := true
	for namespace, workloads := range b.byNamespace {
		var first, last []workload
		for w, c := range workloads {
			if c.left == 0 && time.Since(c.lastEvent) >= trackingTime {
				delete(workloads, w)
				continue
			}

			denied := isDenied(w)
			onlyDenials = onlyDenials && denied && c.left == 0
			isDue := c.left > 0 && time.Since(c.lastCheck) >= checkInterval
			switch {
			case isDue && denied:
				last = append(last, w)
			case isDue:
				first = append(first, w)
			}
		}

		first = first[:min(len(first), maxDuePerNamespace)]
		due = append(due, first...)
		dueDenied = append(dueDenied, last[:min(len(last), maxDuePerNamespace-len(first))]...)
		if len(workloads) == 0 {
			delete(b.byNamespace, namespace)
		}
	}

	switch {
	case len(b.byNamespace) == 0:
		return nil, 0
	case onlyDenials: // they can last for ever, and each probe is a review
		return nil, checkInterval
	}
	return append(due, dueDenied...), roundInterval
}

// countCheck records a check of a workload that is due, and reports whether it is the first after the outage.
func (b *blockedWorkloads) countCheck(w workload) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	c := b.byNamespace[w.Namespace][w]
	c.left = max(0, c.left-1) // a denial may have ended the checks since they were due
	c.lastCheck = time.Now()
	return c.left == checksPerOutage-1
}
