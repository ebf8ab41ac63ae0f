package feed

import (
	"slices"
	"sync"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

const (
	// historyRetention covers the longest webhook timeout that Kubernetes allows between the mutation of a Pod and its
	// validation, and the longest backoff of another replica's watch.
	historyRetention = 30 * time.Second
	// maxHistory limits the memory of a burst of changes, such as the first list of all namespaces.
	maxHistory = 1024
)

// PolicyHistory keeps the policies that a State has replaced in the last 30 seconds. The zero value is empty. It is
// safe for concurrent use.
type PolicyHistory struct {
	mu       sync.Mutex
	replaced []replacedPolicy // the oldest first
}

type replacedPolicy struct {
	policy *policy.Snapshot
	at     time.Time
}

// Add records a policy that is being replaced. Use it as state.Observer.ReplacedPolicy.
func (h *PolicyHistory) Add(replaced *policy.Snapshot) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if len(h.replaced) == maxHistory {
		h.replaced = slices.Delete(h.replaced, 0, 1)
	}
	h.replaced = append(h.replaced, replacedPolicy{policy: replaced, at: time.Now()})
}

// Recent returns the recorded policies that have not expired, the oldest first.
func (h *PolicyHistory) Recent() []*policy.Snapshot {
	h.mu.Lock()
	defer h.mu.Unlock()

	oldest := time.Now().Add(-historyRetention)
	h.replaced = slices.DeleteFunc(h.replaced, func(r replacedPolicy) bool { return r.at.Before(oldest) })

	var recent []*policy.Snapshot
	for _, r := range h.replaced {
		recent = append(recent, r.policy)
	}
	return recent
}
