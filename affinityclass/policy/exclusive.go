package policy

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
)

// Exclusive returns the classes that reserve their nodes, sorted by name. The result is shared and
// must not be modified.
func (s *Snapshot) Exclusive() []*affinityclass.Class {
	if s.exclusive == nil {
		return nil
	}
	return *s.exclusive
}

// Entitles reports whether the namespace may use the nodes of an exclusive class. Its allow-list
// must name the class, and must not come from the tenant alone.
func (t *Tenancy) Entitles(class string) bool {
	return t.Restricted && !t.SelfRestricted && t.Allows(class)
}

// indexExclusive updates the list of exclusive classes after the named class has changed. A review
// reads only this list, so other classes add nothing to its cost.
func (s *Snapshot) indexExclusive(name string) {
	list := s.Exclusive()
	i, listed := slices.BinarySearchFunc(list, name, func(c *affinityclass.Class, name string) int { return strings.Compare(c.Name(), name) })
	if listed {
		list = slices.Concat(list[:i], list[i+1:])
	}
	if class, err := s.Class(name); err == nil && len(class.ExclusiveTaints()) > 0 {
		list = slices.Concat(list[:i], []*affinityclass.Class{class}, list[i:])
	}
	s.exclusive = &list
}
