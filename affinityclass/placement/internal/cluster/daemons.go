package cluster

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// daemons are the Pods that a DaemonSet has on a node: two while it surges. Those that are not being
// deleted come first, then it is by name.
type daemons map[podinfo.Daemon][]*Placed

// at is the one whose place the next Pod takes; nil for none.
func (d daemons) at(place podinfo.Daemon) *Placed {
	if there := d[place]; len(there) > 0 {
		return there[0]
	}
	return nil
}

func (d daemons) add(p *Placed) {
	if p.Extra == nil || p.Extra.daemon == (podinfo.Daemon{}) {
		return
	}
	at, _ := slices.BinarySearchFunc(d[p.Extra.daemon], p, stayingFirst)
	d[p.Extra.daemon] = slices.Insert(d[p.Extra.daemon], at, p)
}

func (d daemons) remove(p *Placed) {
	if p.Extra == nil {
		return
	}
	if left := without(d[p.Extra.daemon], p); len(left) > 0 {
		d[p.Extra.daemon] = left
	} else {
		delete(d, p.Extra.daemon)
	}
}

func stayingFirst(a, b *Placed) int {
	switch {
	case a.terminating == b.terminating:
		return ByName(a, b)
	case a.terminating:
		return 1
	}
	return -1
}
