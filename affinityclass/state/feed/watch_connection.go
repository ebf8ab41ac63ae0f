package feed

import (
	"context"
	"math"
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

// DisconnectedSince returns when the watch of the Namespaces ended, if no list has replaced it yet. It returns false
// before the first list.
func (w *Watch) DisconnectedSince() (time.Time, bool) {
	store := w.kinds[state.Namespace]
	if !store.hasSynced() || store.appliedVersion() != "" {
		return time.Time{}, false
	}
	return time.Unix(0, store.versionLostAt.Load()), true
}

// standsForConnection reports whether s is the store of the Namespaces.
func (s *watchStore) standsForConnection() bool { return s.kind.GroupKind() == state.Namespace }

// waitUntilConnected holds back the requests for another kind while the connection is lost. They would only make its
// reflector back off, and its objects would then stay outdated for seconds after the Namespaces are current.
func (s *watchStore) waitUntilConnected(ctx context.Context) error {
	return wait.PollUntilContextCancel(ctx, connectionPollInterval, true, func(context.Context) (bool, error) {
		_, isDisconnected := s.owner.DisconnectedSince()
		return !isDisconnected || s.standsForConnection(), nil
	})
}
