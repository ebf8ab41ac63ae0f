package state

import "maps"

// Fork is a State of its own with the policy, the releases and what is kept whole of this one as
// they are now, for who asks what would be. No Pod is placed in it, and nobody observes it.
func (s *State) Fork() *State {
	options := s.options
	options.Extent, options.Tentative, options.Observe = TagsOnly, true, Observer{}
	fork := New(options)
	s.mu.RLock()
	fork.policy.Store(s.Policy())
	fork.unread, fork.held = maps.Clone(s.unread), maps.Clone(s.held)
	for kind, objects := range s.whole {
		fork.whole[kind] = maps.Clone(objects)
	}
	s.mu.RUnlock()
	for _, release := range s.releases.All() {
		fork.releases.set(release)
	}
	return fork
}
