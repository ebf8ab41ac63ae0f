package nodeset

// project converts v to a set of atoms: those that contain at least one of its strings, and absent
// if v allows it. This loses no information, because every outer constraint includes either all
// strings of an atom or none.
func (u *universe) project(v *values, m *meter) atomSet {
	if !m.spend(1 + len(u.full)/wordsPerStep) {
		return u.full
	}
	set := newAtomSet(u.size())
	if v.absent {
		set.add(absent)
	}
	if v.listed {
		for _, value := range v.only {
			set.add(u.atomOf(value))
		}
		return set
	}
	u.projectUnlisted(set, v, m)
	return set
}

// projectUnlisted does the work of project when v is not an explicit list.
func (u *universe) projectUnlisted(set atomSet, v *values, m *meter) {
	from, to := int32(1), u.size()
	if v.integer {
		from, to = u.span(v.low, v.high)
	}
	for id := from; id < to && m.spend(1); id++ {
		if u.overlaps(id, v, m) {
			set.add(id)
		}
	}
}

// overlaps reports whether the atom contains a string of v. The atom must not be absent, and v must
// not be an explicit list.
func (u *universe) overlaps(id int32, v *values, m *meter) bool {
	a := u.atoms[id]
	switch {
	case !a.fresh:
		return v.allowsUnlisted(a.value)
	case a.in == none:
		return true // a finite formula cannot exclude every word
	}
	low, high := u.bounds(a.in)
	_, ok := findFreeInteger(max(low, v.low), min(high, v.high), u.freeFor(v), m)
	return ok
}

// freeFor returns a predicate for strings that the outer set does not mention and v does not
// exclude.
func (u *universe) freeFor(v *values) func(string) bool {
	return func(s string) bool { return u.isUnmentioned(s) && v.notExcluded(s) }
}
