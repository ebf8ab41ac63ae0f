package state

import (
	"errors"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Unread is the error for a kind whose objects could not be read. A caller must treat results that
// depend on the kind as unknown, not as allowed or empty.
type Unread struct {
	Kind schema.GroupKind
	// Namespace is the namespace that was requested, or "" for all namespaces.
	Namespace string
	Reason    error
}

func (u *Unread) Error() string { return u.Reason.Error() }

// Unwrap returns the underlying error.
func (u *Unread) Unwrap() error { return u.Reason }

// ErrNotInFiles is the Reason of an Unread kind of which the input files contain no object.
var ErrNotInFiles = errors.New("not in the files")

type unreadKey struct {
	kind      schema.GroupKind
	namespace string
}

type unreadReasons map[unreadKey]error

// MarkRead records that the State has the objects of a kind in a namespace, or in all namespaces if it is "".
func (s *State) MarkRead(kind schema.GroupKind, namespace string) {
	s.RecordRead(kind, namespace, nil)
}

// MarkUnread records why the State lacks the objects of a kind in a namespace, or in all namespaces if it is "".
func (s *State) MarkUnread(kind schema.GroupKind, namespace string, reason error) {
	s.RecordRead(kind, namespace, reason)
}

// RecordRead records the result of an attempt to read a kind. It is like MarkUnread if the attempt has returned an
// error, and otherwise like MarkRead.
func (s *State) RecordRead(kind schema.GroupKind, namespace string, err error) {
	// The placement snapshot tracks for itself which storage and device kinds were read.
	entry := s.activeKind(kind)
	isStorageOrDevice := entry != nil && (entry.category == storageKinds || entry.category == deviceKinds)
	if isStorageOrDevice && namespace == "" {
		s.withPlacementLock(func() { s.placement.SetRead(placement.ObjectKind(kind.Kind), err == nil) })
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	// For the kinds that admission applies to a new Pod, such as LimitRange, record that a read was attempted, even
	// if it failed. A failure is reported through s.unread.
	if slices.Contains(Admission(), kind) {
		s.admission.read[admissionScope{kind, namespace}] = true
	}
	if err == nil {
		delete(s.unread, unreadKey{kind, namespace})
		return
	}
	s.unread[unreadKey{kind, namespace}] = err
}

// Unread returns the error for the first of the kinds that could not be read in a namespace, or nil
// if all were read.
func (s *State) Unread(namespace string, kinds ...schema.GroupKind) *Unread {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, kind := range kinds {
		for _, scope := range []string{"", namespace} {
			if reason := s.unread[unreadKey{kind, scope}]; reason != nil {
				return &Unread{Kind: kind, Namespace: scope, Reason: reason}
			}
		}
	}
	return nil
}
