package outage

import (
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// After 25 warnings about an object, a controller sends only one Event in five minutes, so a second outage can block a
// workload without any Event. A workload is therefore checked for longer than that, even once it has its Pods. If it
// is still blocked by then, a retry has caused a new Event.
const (
	checkInterval  = 30 * time.Second
	checksPerEvent = 13
)

// These limits keep the Events of one namespace from delaying the others, or from using up the leader's memory.
const (
	maxDuePerNamespace     = 200
	maxBlockedPerNamespace = 2000
)

type workload struct {
	client.ObjectKey
	kind string
}

type checks struct {
	count int // since the workload's last Event
	last  time.Time
}

// blockedWorkloads holds the workloads that an outage has recently blocked. It is safe for concurrent use.
type blockedWorkloads struct {
	mu          sync.Mutex
	byNamespace map[string]map[workload]checks
}

// add starts the checks of a workload, or extends them.
func (b *blockedWorkloads) add(w workload) {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.byNamespace == nil {
		b.byNamespace = map[string]map[workload]checks{}
	}
	if b.byNamespace[w.Namespace] == nil {
		b.byNamespace[w.Namespace] = map[workload]checks{}
	}

	workloads := b.byNamespace[w.Namespace]
	if before, known := workloads[w]; known || len(workloads) < maxBlockedPerNamespace {
		workloads[w] = checks{last: before.last}
	}
}

// due returns the workloads to check now, and drops those that have had all their checks.
func (b *blockedWorkloads) due() []workload {
	b.mu.Lock()
	defer b.mu.Unlock()

	var due []workload
	for namespace, workloads := range b.byNamespace {
		limit := len(due) + maxDuePerNamespace
		for w, made := range workloads {
			switch {
			case made.count >= checksPerEvent:
				delete(workloads, w)
			case time.Since(made.last) >= checkInterval && len(due) < limit:
				due = append(due, w)
			}
		}
		if len(workloads) == 0 {
			delete(b.byNamespace, namespace)
		}
	}
	return due
}

// countCheck records a check of a workload that is due, and reports whether it is the first since the last Event.
func (b *blockedWorkloads) countCheck(w workload) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	before := b.byNamespace[w.Namespace][w]
	b.byNamespace[w.Namespace][w] = checks{count: before.count + 1, last: time.Now()}
	return before.count == 0
}
