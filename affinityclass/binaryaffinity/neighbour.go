package binaryaffinity

import "slices"

// Placed describes an existing Pod that may be a neighbour.
type Placed struct {
	Namespace, Name, UID string
	Node                 string   // empty if the Pod is not scheduled
	Tags                 []string // sorted
	Finished             bool     // the Pod succeeded or failed
}

// Bears reports whether the Pod has the tag.
func (p *Placed) Bears(tag string) bool {
	_, found := slices.BinarySearch(p.Tags, tag)
	return found
}

func (p *Placed) isInactive() bool { return p.Node == "" || p.Finished }

// Asker identifies the Pod whose value is being evaluated. UID is empty if the Pod is not stored
// yet. Name is also empty if such a Pod uses generateName.
type Asker struct {
	Namespace, Name, UID string
}

// Neighbour reports whether p counts for filtering and scoring. A neighbour is a scheduled,
// unfinished Pod in the same namespace that has at least one tag and is not the asking Pod itself.
func (a Asker) Neighbour(p *Placed) bool {
	return !p.isInactive() && !a.isSamePod(p) && len(p.Tags) > 0 && p.Namespace == a.Namespace
}

// isSamePod compares UIDs if both are known, because a name can be reused.
func (a Asker) isSamePod(p *Placed) bool {
	if a.UID != "" && p.UID != "" {
		return a.UID == p.UID
	}
	return a.Name != "" && a.Name == p.Name && a.Namespace == p.Namespace
}
