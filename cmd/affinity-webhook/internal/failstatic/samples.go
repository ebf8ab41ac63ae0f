package failstatic

import (
	"cmp"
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

// This file keeps the samples of one namespace within the limits. A sample holds the scheduling fields that the Pods
// of one owner share, and the server's decision on it is what the admission policies replay.
//
// A worker adds samples from a watch of Pods, and now and then from a complete list (mergeList). Only a list
// shows that a sample has no Pod left. The sample of a batch Pod is then removed. Any other sample gets
// formerPriority, and a later list removes it once the retention has passed.

// A priority says which samples are kept when a namespace reaches a limit. Lower values come first.
type priority int

const (
	servicePriority priority = iota // a long-running Pod, such as that of a Deployment
	daemonPriority                  // the Pod of a DaemonSet
	batchPriority                   // the Pod is not restarted in place, like that of a Job
	formerPriority                  // the last list had no such Pod
)

// retention is how long a sample outlives its Pods. An outage may remove all Pods of a workload shortly
// before it stops the server.
const retention = 10 * time.Minute

// maxSampleBytes limits the samples of one namespace. It leaves room for more than 1,000 controllers.
const maxSampleBytes = 2 << 20

// entry is a sample with its latest decision.
type entry struct {
	*decisions.Sample
	priority            priority
	firstSeen, lastSeen time.Time
	inherited           bool // it comes from a decision of an earlier leader, not from a Pod

	// ownersAsOf marks a point in time. An owner that was cached before that point must be read again.
	ownersAsOf  cluster.Ticket
	ownersReset time.Time // when ownersAsOf was set

	decision     *decisions.Decision // nil if reason is set
	reason       decisions.Reason    // why there is no decision
	decidedUnder *policy.Snapshot    // the policy at the time of the decision
	decidedAt    time.Time           // zero if the decision must be made again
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
	if bounded.Unmarshal(text, &pod, bounded.WholeText) != nil {
		return nil // admission cannot decode it either
	}

	sample, _ := decisions.NewSample(&review.Pod{Metadata: pod.Metadata, Spec: pod.Spec.Spec})
	if sample == nil {
		return nil
	}
	sample.Devices = review.Devices(text)

	// The default priority is servicePriority. NewSample has rejected a Pod without owners.
	e := &entry{Sample: sample, firstSeen: now, lastSeen: now}
	if pod.Spec.RestartPolicy != corev1.RestartPolicyAlways {
		e.priority = batchPriority
	} else if pod.Metadata.OwnerReferences[0].Kind == "DaemonSet" {
		e.priority = daemonPriority
	}
	return e
}

// inheritedSamples returns the samples of the decisions that an earlier leader has published. spec comes from
// decisions.Decode, which puts the decisions of both formats into Owners.
func inheritedSamples(spec *decisions.Spec, now time.Time) *sampleSet {
	set := &sampleSet{}
	for _, published := range spec.Owners {
		for _, decision := range published {
			set.add(&entry{Sample: decision.Sample(), priority: formerPriority, firstSeen: now, lastSeen: now, inherited: true})
		}
	}
	return set
}

// sampleSet is a bounded set of entries. The zero value is empty.
type sampleSet struct {
	byID  map[string]*entry
	bytes int
	full  bool // a limit has dropped the sample of an existing Pod
}

// add adds an entry. If the set already has one with that ID, e replaces it and takes over some of its fields.
func (s *sampleSet) add(e *entry) {
	if s.byID == nil {
		s.byID = map[string]*entry{}
	}

	if known := s.byID[e.ID]; known != nil {
		// Keep what earlier Pods have shown about the sample. MayBeTied means that a volume or another
		// field may tie one of its Pods to a topology domain. An inherited entry comes from no Pod, so
		// its flag is not kept.
		if known.MayBeTied && !known.inherited {
			e.MayBeTied = true
		}
		if e.Devices == nil {
			e.Devices = known.Devices
		}
		e.firstSeen = known.firstSeen

		// Keep the last decision until it has been made again. decidedAt and ownersReset stay zero, so
		// the next sync reads the owners and decides again.
		e.decision = known.decision
		e.reason = known.reason
		e.decidedUnder = known.decidedUnder
		s.bytes -= known.Size
	}

	s.byID[e.ID] = e
	s.bytes += e.Size
	// Let the set exceed its limit by half, so that it is rarely sorted and trimmed here.
	if s.bytes > maxSampleBytes*3/2 {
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

// mergeMissing adds the entries of another set that this set lacks, or has only with formerPriority.
func (s *sampleSet) mergeMissing(other *sampleSet) {
	for id, e := range other.byID {
		if known := s.byID[id]; known == nil || known.priority == formerPriority {
			s.add(e)
		}
	}
}

// mergeList merges the result of a complete list that began at the given time, and expires the entries
// that no longer have a Pod.
func (s *sampleSet) mergeList(listed *sampleSet, began time.Time) {
	for id, e := range s.byID {
		// The list may lack a Pod that the watch reported after the list began.
		hasPod := listed.byID[id] != nil || e.lastSeen.After(began)
		if hasPod {
			continue
		}

		switch e.priority {
		case batchPriority:
			s.remove(e)
		case formerPriority:
			if began.Sub(e.lastSeen) > retention {
				s.remove(e)
			}
		default: // its retention starts now
			e.priority = formerPriority
			e.lastSeen = began
		}
	}

	// The list is a fresh count, so forget earlier overflows. merge sets full again if the list overflowed.
	s.full = false
	s.merge(listed)
}

func (s *sampleSet) remove(e *entry) {
	delete(s.byID, e.ID)
	s.bytes -= e.Size
}

// trim removes from the set the entries that exceed the size limit or the limit for one owner. It
// returns the others by priority, and oldest first within a priority. It sets s.full if it removes
// the entry of an existing Pod.
func (s *sampleSet) trim() []*entry {
	sorted := slices.SortedFunc(maps.Values(s.byID), func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.priority, b.priority), a.firstSeen.Compare(b.firstSeen), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.ID, b.ID))
	})

	var kept []*entry
	keptBytes := 0
	perOwner := map[types.UID]int{}
	for _, e := range sorted {
		if keptBytes+e.Size > maxSampleBytes || perOwner[e.Owner] == decisions.MaxPerOwner {
			if e.priority != formerPriority {
				s.full = true
			}
			s.remove(e)
			continue
		}

		kept = append(kept, e)
		keptBytes += e.Size
		perOwner[e.Owner]++
	}
	return kept
}

// spec trims the set, and returns as many of its decisions as fit into an AffinityReplay. The result
// is marked Full if the sample of an existing Pod was left out.
func (s *sampleSet) spec(settings policy.Namespace) *decisions.Spec {
	entries := s.trim()
	builder := decisions.NewBuilder(decisions.SettingsOf(settings))
	builder.Spec.Full = s.full

	for _, e := range entries {
		var fits bool
		if e.decision == nil { // publish the reason instead, for affinityctl status
			fits = builder.Skip(e.ID, e.reason)
		} else {
			fits = builder.Add(e.decision)
		}
		if !fits && e.priority != formerPriority {
			builder.Spec.Full = true
		}
	}
	return builder.Spec
}
