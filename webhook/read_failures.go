package webhook

import (
	"time"

	"k8s.io/utils/lru"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

const (
	maxFailingOwners = 4096
	// failureTimeout ends a series of failures. It is longer than the longest backoff of a ReplicaSet.
	failureTimeout = 30 * time.Minute
)

// readFailures limits how long failed reads make the Pods of one owner wait. The API server still reaches the server
// then, so the published limit keeps advancing. A read can also fail for as long as the Pod waits, for example if
// the Pod serves the conversion webhook of its owner's kind.
type readFailures struct {
	series *lru.Cache // of failureSeries, by namespace and owner UID
}

type failureSeries struct{ first, last time.Time }

func newReadFailures() *readFailures { return &readFailures{series: lru.New(maxFailingOwners)} }

// shouldWait records whether the reads for a Pod have failed, and reports whether the Pod waits for that reason.
func (r *readFailures) shouldWait(namespace string, pod *review.Pod, failed bool) bool {
	key := namespace
	if owners := pod.Metadata.OwnerReferences; len(owners) > 0 {
		key += "/" + shortName(string(owners[0].UID))
	}
	if !failed {
		r.series.Remove(key)
		return false
	}

	now := time.Now()
	cached, _ := r.series.Get(key)
	series, found := cached.(failureSeries)
	if !found || now.Sub(series.last) > failureTimeout {
		series.first = now
	}
	series.last = now
	r.series.Add(key, series)

	return now.Sub(series.first) < v1alpha1.OutageWait
}
