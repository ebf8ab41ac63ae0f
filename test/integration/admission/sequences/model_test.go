package sequences_test

import (
	"maps"
	"slices"
)

// The test uses three nested tenant namespaces and this one, which belongs to no tenant.
const plain = "shop"

var (
	spaces  = []string{"tenant-a", "tenant-a-b", "tenant-a-b-c", plain}
	classes = []string{"dc1", "dc2", "dc3", "dc4"}
)

// list holds the classes that a Tenant allows. If it is unset, all classes are allowed.
type list struct {
	set   bool
	names []string
}

type tenant struct {
	list      list
	byDefault string
}

// model holds the expected state. Its rules are written from the documentation, for clarity rather
// than speed.
type model struct {
	classes  map[string]bool
	tolerate map[string]string  // the taint that a class tolerates
	tenants  map[string]tenant  // by governed namespace
	releases map[string]release // by namespace/name
}

func newModel() *model {
	return &model{classes: map[string]bool{}, tolerate: map[string]string{}, tenants: map[string]tenant{}, releases: map[string]release{}}
}

// deliveredClass is a class as it was when it was delivered to the values. The zero value means none.
type deliveredClass struct{ class, tolerate string }

func (m *model) deliver(class string) deliveredClass { return deliveredClass{class, m.tolerate[class]} }

// release holds the fields of a release that the user sets and those that the server derives.
type release struct {
	named, note          string // class named in the values, and in the annotation
	keep, remote, parted bool   // delivery disabled; deploys to another cluster; child of release "whole"

	label, source string
	previous      []string
	given         deliveredClass // in _scheduling
	ready         bool           // at the current generation
}

func (r release) requestedClass() string {
	if r.named != "" {
		return r.named
	}
	return r.note
}

// tenantPath lists the tenant namespaces from the top down to this one.
func tenantPath(space string) []string {
	if space == plain {
		return nil
	}
	return spaces[:slices.Index(spaces, space)+1]
}

// allows reports whether every Tenant on the path allows the class. A missing Tenant allows nothing.
func (m *model) allows(space, class string) bool {
	for _, each := range tenantPath(space) {
		t, ok := m.tenants[each]
		if !ok || t.list.set && !slices.Contains(t.list.names, class) {
			return false
		}
	}
	return true
}

func (m *model) restricted(space string) bool {
	for _, each := range tenantPath(space) {
		if t, ok := m.tenants[each]; !ok || t.list.set {
			return true
		}
	}
	return false
}

func (m *model) fallback(space string) string {
	for _, each := range slices.Backward(tenantPath(space)) {
		if t, ok := m.tenants[each]; ok && t.byDefault != "" && m.allows(space, t.byDefault) {
			return t.byDefault
		}
	}
	return ""
}

// canSetTenant reports whether a Tenant may be created or updated to t.
func (m *model) canSetTenant(space string, t tenant) bool {
	old, had := m.tenants[space]
	if had && old.byDefault == t.byDefault && old.list.set == t.list.set && slices.Equal(old.list.names, t.list.names) {
		return true
	}
	after := &model{classes: m.classes, tenants: maps.Clone(m.tenants)}
	after.tenants[space] = tenant{}
	knows := func(class string) bool {
		return m.classes[class] || had && (old.byDefault == class || slices.Contains(old.list.names, class))
	}
	for _, class := range t.list.names {
		if !after.allows(space, class) || !knows(class) {
			return false
		}
	}
	after.tenants[space] = t
	return t.byDefault == "" || after.allows(space, t.byDefault) && knows(t.byDefault)
}

func (m *model) canDeleteTenant(space string) bool {
	at := slices.Index(spaces, space)
	_, below := m.tenants[spaces[at+1]]
	return !below
}

// classInUse reports whether a class is in use and therefore cannot be deleted.
func (m *model) classInUse(class string) bool {
	for _, r := range m.releases {
		if r.label == class {
			return true
		}
	}
	for _, t := range m.tenants {
		if t.byDefault == class || slices.Contains(t.list.names, class) {
			return true
		}
	}
	return false
}

// derive returns the release after admission, and false if it is denied.
func (m *model) derive(space string, old *release, r release) (release, bool) {
	whole, hasWhole := m.releases[space+"/whole"]
	part := r.parted && hasWhole && !r.remote && !whole.remote
	r.label, r.source = "", ""
	switch {
	case r.remote:
	case part && whole.label != "":
		r.label, r.source = whole.label, "parent"
	case r.requestedClass() != "":
		r.label, r.source = r.requestedClass(), "explicit"
	case old != nil && old.source == "default":
		r.label, r.source = old.label, "default"
	case (old == nil || old.requestedClass() != "") && !part && m.fallback(space) != "":
		r.label, r.source = m.fallback(space), "default"
	}
	if r.label != "" && (!m.allows(space, r.label) || !m.classes[r.label]) {
		if old == nil || old.named != r.named || old.note != r.note || old.remote != r.remote {
			return r, false
		}
		r.label, r.source, r.previous = old.label, old.source, old.previous
		r.given = expectedScheduling(old, r, old.given)
		return r, true
	}
	r.previous = m.former(old, r)
	r.given = expectedScheduling(old, r, m.deliver(r.label))
	return r, true
}

// expectedScheduling returns the expected _scheduling value: the delivered class, or what the user
// wrote. A previously delivered value is removed.
func expectedScheduling(old *release, r release, gives deliveredClass) deliveredClass {
	switch {
	case !r.keep && !r.remote:
		return gives
	case old != nil && !old.keep && !old.remote:
		return deliveredClass{}
	}
	return r.given
}

func (m *model) former(old *release, r release) []string {
	if old == nil || r.remote {
		return nil
	}
	var names []string
	if !old.ready {
		names = slices.Clone(old.previous)
	}
	was := old.label
	if was == "" {
		was = "-"
	}
	if old.label != r.label && !slices.Contains(names, was) {
		names = append(names, was)
	}
	now := r.label
	if now == "" {
		now = "-"
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == now })
	if len(names) > 8 {
		names = append(names[:1], names[len(names)-7:]...)
	}
	return names
}

// syncChildReleases updates child releases to their parent's class, as the leader does.
func (m *model) syncChildReleases(space string) {
	whole, hasWhole := m.releases[space+"/whole"]
	part, ok := m.releases[space+"/part"]
	if !hasWhole || !ok || part.remote || whole.remote {
		return
	}
	if whole.label != "" && part.label != whole.label || whole.label == "" && part.source == "parent" {
		next, _ := m.derive(space, &part, part)
		next.ready = part.ready && next.given == part.given
		m.releases[space+"/part"] = next
	}
}
