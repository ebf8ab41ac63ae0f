package feed

import (
	"context"
	"math"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file finds out whether the connection to the API server is lost, and catches up quickly when it is back.
//
// The watch of the Namespaces stands for the connection. Every server has that watch, while that of another kind can
// fail on all replicas at once, as when an aggregated API server is down. Silence is no sign, because an idle cluster
// has no events.

// reconnectBackoff makes the reflector of the Namespaces try again within a second.
var reconnectBackoff = wait.Backoff{Duration: 500 * time.Millisecond, Jitter: 1, Steps: math.MaxInt}

// connectionPollInterval is how soon the other kinds follow once the Namespaces have been listed again.
const connectionPollInterval = 20 * time.Millisecond

// maxCatchUpTime is how long the connection still counts as lost while another kind of the policy has not been listed again.
// Without a limit, one kind that fails would hold up every replica.
const maxCatchUpTime = 3 * time.Second

// DisconnectedSince returns when the watch of the Namespaces ended, if the policy has not been listed again since. It returns
// false before the first list.
func (w *Watch) DisconnectedSince() (time.Time, bool) {
	namespaces := w.kinds[state.Namespace]
	if !namespaces.isOutdated() && !w.isCatchingUp() {
		return time.Time{}, false
	}
	return time.Unix(0, namespaces.versionLostAt.Load()), true
}

// isCatchingUp reports whether the Namespaces have just been listed again, and another kind of the policy has not.
func (w *Watch) isCatchingUp() bool {
	namespaces := w.kinds[state.Namespace]
	wasLost := namespaces.versionLostAt.Load() != 0
	if !wasLost || time.Since(time.Unix(0, namespaces.listedAt.Load())) > maxCatchUpTime {
		return false
	}
	return slices.ContainsFunc(w.policyKinds(), func(kind *state.Kind) bool { return w.kinds[kind.GroupKind()].isOutdated() })
}

// isOutdated reports whether the kind has been listed, and its watch has ended since.
func (s *watchStore) isOutdated() bool { return s.synced.Load() && s.appliedVersion() == "" }

// standsForConnection reports whether s is the store of the Namespaces.
func (s *watchStore) standsForConnection() bool { return s.kind.GroupKind() == state.Namespace }

// waitUntilConnected holds back the requests for another kind while the connection is lost. They would only make its
// reflector back off, and its objects would then stay outdated for seconds after the Namespaces are current.
func (s *watchStore) waitUntilConnected(ctx context.Context) error {
	return wait.PollUntilContextCancel(ctx, connectionPollInterval, true, func(context.Context) (bool, error) {
		return s.standsForConnection() || !s.owner.kinds[state.Namespace].isOutdated(), nil
	})
}
