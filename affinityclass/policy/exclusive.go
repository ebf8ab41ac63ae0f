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

// Entitles reports whether the namespace may use the reserved nodes of an exclusive class. Either the
// class lists the namespace, or an allow-list that does not come from the tenant alone names the class.
//
// Entitles does not imply Allows. A listed namespace whose allow-list lacks the class cannot name the
// class, and can use only those of its nodes that are also in an allowed class.
func (t *Tenancy) Entitles(class string) bool {
	grantedByAllowList := t.Restricted && !t.SelfRestricted && t.Allows(class)
	return grantedByAllowList || slices.Contains(t.ListedBy, class)
}

// withGrants returns the tenancy with the exclusive classes that list the namespace. It does not
// modify t, which may be shared.
func (s *Snapshot) withGrants(t *Tenancy, namespace string) *Tenancy {
	var listedBy []string
	for _, class := range s.Exclusive() {
		if class.Grants(namespace) {
			listedBy = append(listedBy, class.Name())
		}
	}
	if listedBy == nil {
		return t
	}

	granted := *t
	granted.ListedBy = listedBy
	return &granted
}

// indexExclusive updates the list of exclusive classes after the named class has changed. A review
// reads only this list, so other classes add nothing to its cost.
// It modifies s, so call it only on a new snapshot. It copies the list, which older snapshots share.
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
