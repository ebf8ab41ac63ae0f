package failstatic

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/decisions"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file keeps the samples of one namespace within the limits.

// A priority says which samples are kept when a namespace reaches a limit. Lower values come first.
type priority int

const (
	servicePriority priority = iota
	daemonPriority
	batchPriority  // the Pod is not restarted in place, like that of a Job
	formerPriority // the last list had no such Pod
)

// retention is how long a sample outlives its Pods. A failure may take all Pods of a workload shortly
// before it takes the server.
const retention = 10 * time.Minute

// entry is a sample with its latest decision.
type entry struct {
	*decisions.Sample
	priority            priority
	firstSeen, lastSeen time.Time

	ownersAsOf  cluster.Ticket // an owner that was read before this is read again
	ownersReset time.Time      // when ownersAsOf was set

	decision     *decisions.Decision // nil if reason is set
	reason       decisions.Reason
	decidedUnder *policy.Snapshot
	decidedAt    time.Time // zero if the decision must be made again
}

// newEntry returns the entry for the JSON of a Pod, or nil if no decision can cover the Pod.
func newEntry(text []byte, now time.Time) *entry {
	var pod struct {
		Metadata review.Metadata `json:"metadata"`
		Spec     struct {
			review.Spec
			RestartPolicy corev1.RestartPolicy `json:"restartPolicy"`
		} `json:"spec"`
		Status bounded.Unread `json:"status"`
	}
	if bounded.Unmarshal(text, &pod, 0) != nil {
		return nil // admission cannot decode it either
	}
	sample, _ := decisions.NewSample(&review.Pod{Metadata: pod.Metadata, Spec: pod.Spec.Spec})
	if sample == nil {
		return nil
	}
	e := &entry{Sample: sample, firstSeen: now, lastSeen: now}
	if pod.Spec.RestartPolicy != corev1.RestartPolicyAlways {
		e.priority = batchPriority
	} else if pod.Metadata.OwnerReferences[0].Kind == "DaemonSet" {
		e.priority = daemonPriority
	}
	return e
}

// sampleSet is a bounded set of entries. The zero value is empty.
type sampleSet struct {
	byID  map[string]*entry
	bytes int
	full  bool // a limit has dropped the sample of an existing Pod
}

// add adds an entry. If its ID is known, it renews that entry, whose owners are then read again.
func (s *sampleSet) add(e *entry) {
	if s.byID == nil {
		s.byID = map[string]*entry{}
	}
	if known := s.byID[e.ID]; known != nil {
		e.HasClaims = e.HasClaims || known.HasClaims
		e.firstSeen, e.decision, e.reason, e.decidedUnder = known.firstSeen, known.decision, known.reason, known.decidedUnder
		s.bytes -= known.Size
	}
	s.byID[e.ID] = e
	if s.bytes += e.Size; s.bytes > 2*decisions.MaxBytes { // the slack makes trimming rare
		s.trim()
	}
}

// merge adds the entries of another set.
func (s *sampleSet) merge(other *sampleSet) {
	for _, e := range other.byID {
		s.add(e)
	}
	s.full = s.full || other.full
}

// mergeList merges the result of a complete list that began at the given time, and expires the entries
// that no longer have a Pod.
func (s *sampleSet) mergeList(listed *sampleSet, began time.Time) {
	for id, e := range s.byID {
		switch {
		case listed.byID[id] != nil || e.lastSeen.After(began):
		case e.priority == batchPriority, e.priority == formerPriority && began.Sub(e.lastSeen) > retention:
			s.remove(e)
		case e.priority != formerPriority:
			e.priority, e.lastSeen = formerPriority, began
		}
	}
	s.full = false
	s.merge(listed)
}

func (s *sampleSet) remove(e *entry) {
	delete(s.byID, e.ID)
	s.bytes -= e.Size
}

// trim drops the entries that exceed a limit, and returns the others by priority and age.
func (s *sampleSet) trim() (kept []*entry) {
	bytes, perOwner := 0, map[types.UID]int{}
	for _, e := range slices.SortedFunc(maps.Values(s.byID), func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.priority, b.priority), a.firstSeen.Compare(b.firstSeen), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.ID, b.ID))
	}) {
		if bytes+e.Size > decisions.MaxBytes || perOwner[e.Owner] == decisions.MaxPerOwner {
			s.full = s.full || e.priority != formerPriority
			s.remove(e)
			continue
		}
		bytes, kept = bytes+e.Size, append(kept, e)
		perOwner[e.Owner]++
	}
	return kept
}

// spec returns as many decisions as fit into an AffinityReplay.
func (s *sampleSet) spec(settings policy.Namespace) *decisions.Spec {
	entries, bytes := s.trim(), 0
	spec := &decisions.Spec{
		Settings: decisions.SettingsOf(settings), Owners: map[types.UID][]*decisions.Decision{}, Skipped: map[string]decisions.Reason{}, Full: s.full,
	}
	for _, e := range entries {
		text, _ := json.Marshal(e.decision) // plain data
		size := len(e.Owner) + len(text)
		switch {
		case e.decision == nil:
			spec.Skipped[e.ID] = e.reason
		case size > decisions.MaxDecisionBytes:
			spec.Skipped[e.ID] = decisions.OverLimit
		case bytes+size > decisions.MaxBytes:
			spec.Full = spec.Full || e.priority != formerPriority
		default:
			spec.Owners[e.Owner], bytes = append(spec.Owners[e.Owner], e.decision), bytes+size
		}
	}
	return spec
}
