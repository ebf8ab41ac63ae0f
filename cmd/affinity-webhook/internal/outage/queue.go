package outage

import (
	"slices"
	"sync"
	"time"

	"k8s.io/client-go/util/workqueue"
)

// These limits keep the Events of one namespace from delaying the others, or from using up the leader's memory.
const (
	maxDuePerNamespace     = 200
	maxTrackedPerNamespace = 2000
)

// checkQueue tracks workloads, and schedules their checks on a delaying workqueue. S is what its user stores about a
// workload. Any goroutine may update the workloads, but only one may take them.
type checkQueue[S any] struct {
	interval time.Duration // between two checks of a workload
	queue    workqueue.TypedDelayingInterface[workload]

	mu          sync.Mutex
	byNamespace map[string]map[workload]*tracked[S]
}

// tracked is a workload in a checkQueue.
type tracked[S any] struct {
	checksLeft int
	lastCheck  time.Time
	lastEvent  time.Time
	state      S
}

// start must precede the first Event. The caller must call stop, which ends the goroutine of the workqueue.
func (q *checkQueue[S]) start(interval time.Duration) (stop func()) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.interval, q.queue = interval, workqueue.NewTypedDelayingQueue[workload]()
	q.byNamespace = map[string]map[workload]*tracked[S]{}
	return q.queue.ShutDown
}

// schedule queues the next check of a workload, if it has any left. The workqueue merges duplicates.
func (q *checkQueue[S]) schedule(w workload, t *tracked[S]) {
	if t.checksLeft > 0 {
		const margin = time.Second // so that the timer fires before the round in which the check is due
		q.queue.AddAfter(w, time.Until(t.lastCheck.Add(q.interval-margin)))
	}
}

// noteEvent tracks the workload of an Event, unless its namespace is full, and lets edit update it.
func (q *checkQueue[S]) noteEvent(w workload, edit func(t *tracked[S], isNew bool)) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.byNamespace[w.Namespace] == nil {
		q.byNamespace[w.Namespace] = map[workload]*tracked[S]{}
	}
	workloads := q.byNamespace[w.Namespace]
	isNew := workloads[w] == nil
	if isNew {
		if len(workloads) == maxTrackedPerNamespace {
			return
		}
		workloads[w] = &tracked[S]{}
	}

	t := workloads[w]
	t.lastEvent = time.Now()
	edit(t, isNew)
	q.schedule(w, t)
}

// update lets edit update the workloads in the namespaces that match.
func (q *checkQueue[S]) update(matches func(namespace string) bool, edit func(*tracked[S])) {
	q.mu.Lock()
	defer q.mu.Unlock()

	for namespace, workloads := range q.byNamespace {
		if !matches(namespace) {
			continue
		}
		for w, t := range workloads {
			edit(t)
			q.schedule(w, t)
		}
	}
}

// expire drops the workloads that have no check left, and no Event within maxAge. It calls visit for the others.
func (q *checkQueue[S]) expire(maxAge time.Duration, visit func(workload, *tracked[S])) {
	q.mu.Lock()
	defer q.mu.Unlock()

	for namespace, workloads := range q.byNamespace {
		for w, t := range workloads {
			if t.checksLeft == 0 && time.Since(t.lastEvent) >= maxAge {
				delete(workloads, w)
			} else {
				visit(w, t)
			}
		}
		if len(workloads) == 0 {
			delete(q.byNamespace, namespace)
		}
	}
}

// dueCheck is a copy of a workload's entry, in which the check is already counted.
type dueCheck[S any] struct {
	workload
	tracked[S]
}

// takeDue returns the checks of one round, and counts them. The workloads for which isLast is true come last.
func (q *checkQueue[S]) takeDue(isLast func(workload) bool) (due []dueCheck[S]) {
	q.mu.Lock()
	defer q.mu.Unlock()

	var first, last []workload
	for range q.queue.Len() {
		w, _ := q.queue.Get()
		q.queue.Done(w)
		if isLast(w) {
			last = append(last, w)
		} else {
			first = append(first, w)
		}
	}

	taken := map[string]int{} // by namespace
	for _, w := range slices.Concat(first, last) {
		t := q.byNamespace[w.Namespace][w]
		if t == nil || t.checksLeft == 0 {
			continue // its checks have ended, and a workqueue cannot remove an item
		}
		if taken[w.Namespace] < maxDuePerNamespace {
			taken[w.Namespace]++
			t.checksLeft, t.lastCheck = t.checksLeft-1, time.Now()
			due = append(due, dueCheck[S]{w, *t})
		}
		q.schedule(w, t)
	}
	return due
}
