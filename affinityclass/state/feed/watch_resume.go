package feed

import (
	"math"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file decides whether a watch that has ended is resumed, or replaced by a new list.
//
// etcd may have been restored from a backup while the connection was lost. The API server then accepts
// a watch from a resourceVersion that it has not reached, and never reports what the restore undid.
// Comparing resourceVersions is not enough, because a busy cluster soon reaches the old one again.

// maxSilenceBeforeResume is how recent the last event of a watch must be for it to be resumed. Even an idle
// watch qualifies, because the API server sends a bookmark two seconds before a watch times out.
const maxSilenceBeforeResume = 10 * time.Second

// relistBackoff delays a reflector's next attempt by at most ten seconds: Cap, plus as much jitter.
// With client-go's default, a stale policy could apply for a minute after the API server is back.
var relistBackoff = wait.Backoff{Duration: 500 * time.Millisecond, Factor: 2, Jitter: 1, Cap: 5 * time.Second, Steps: math.MaxInt}

// mustRelist reports whether every watch of the kind must follow a new list. An aggregated API
// server may serve Tenants. Cozystack's starts each watch from the current state, whatever the
// resourceVersion, so a resumed watch never reports a deletion that happened in between.
func (s *watchStore) mustRelist() bool { return s.kind.GroupKind() == state.Tenant }

// canResume reports whether a watch from the last resourceVersion would miss no change. That is so
// right after a list, and after a watch that was alive until its timeout.
func (s *watchStore) canResume() bool {
	if s.justListed {
		return true
	}
	timedOut := !time.Now().Before(s.watchDeadline)
	wasAlive := time.Since(time.Unix(0, s.lastContact.Load())) < maxSilenceBeforeResume
	return timedOut && wasAlive && !s.mustRelist()
}

// recordWatchRequest records that a watch is about to be requested, and when it is due to end.
func (s *watchStore) recordWatchRequest(options metav1.ListOptions) {
	s.justListed = false
	if options.TimeoutSeconds != nil {
		s.watchDeadline = time.Now().Add(time.Duration(*options.TimeoutSeconds) * time.Second)
	}
}

// beginList forgets the applied resourceVersion, and returns the options for a list of the most recent data.
// By default, the reflector asks for data that is not older than its last resourceVersion. After a restore,
// the API server would wait in vain for that version.
func (s *watchStore) beginList(options metav1.ListOptions) metav1.ListOptions {
	s.forgetVersion()
	options.ResourceVersion = ""
	return options
}
