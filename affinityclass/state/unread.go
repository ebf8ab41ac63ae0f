package state

import (
	"errors"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Unread says that the objects of a kind could not be read, and why: nothing that rests
// on them is known, which is neither "allowed" nor "there are none".
type Unread struct {
	Kind schema.GroupKind
	// Namespace is the one whose objects were asked for; empty: all.
	Namespace string
	Reason    error
}

func (u *Unread) Error() string { return u.Reason.Error() }

// Unwrap gives the reason: the API server's error, or one of ours.
func (u *Unread) Unwrap() error { return u.Reason }

// ErrNotInFiles is the reason where files were read and none has an object of the kind.
var ErrNotInFiles = errors.New("not in the files")

type unreadKey struct {
	kind      schema.GroupKind
	namespace string
}

type unreadReasons map[unreadKey]error

// SetUnread records that the objects of a kind, in a namespace or with "" in all, could
// not be read. A nil reason says that they were.
func (s *State) SetUnread(kind schema.GroupKind, namespace string, reason error) {
	if entry := s.activeKind(kind); entry != nil && (entry.category == storageKinds || entry.category == deviceKinds) && namespace == "" {
		s.withPlacementLock(func() { s.placement.SetRead(placement.ObjectKind(kind.Kind), reason == nil) })
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if reason == nil {
		delete(s.unread, unreadKey{kind, namespace})
		return
	}
	s.unread[unreadKey{kind, namespace}] = reason
}

// Unread is the first of the kinds that could not be read for a namespace; nil when all
// could be.
func (s *State) Unread(namespace string, kinds ...schema.GroupKind) *Unread {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, kind := range kinds {
		for _, in := range []string{"", namespace} {
			if reason := s.unread[unreadKey{kind, in}]; reason != nil {
				return &Unread{Kind: kind, Namespace: in, Reason: reason}
			}
		}
	}
	return nil
}
