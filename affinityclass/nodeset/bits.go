package nodeset

// atomSet is a bit set over the atoms of one universe.
type atomSet []uint64

func newAtomSet(size int32) atomSet { return make(atomSet, (size+63)/64) }

func (s atomSet) has(atom int32) bool { return s[atom/64]>>(atom%64)&1 != 0 }

func (s atomSet) add(atom int32) { s[atom/64] |= 1 << (atom % 64) }

// intersects reports whether the sets have an atom in common.
func (s atomSet) intersects(other atomSet) bool {
	for i := range s {
		if s[i]&other[i] != 0 {
			return true
		}
	}
	return false
}

// remove deletes the atoms of other from s.
func (s atomSet) remove(other atomSet) {
	for i := range s {
		s[i] &^= other[i]
	}
}
