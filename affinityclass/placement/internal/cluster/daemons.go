package cluster

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// daemonIndex maps a DaemonSet and node to the DaemonSet's Pods there. A surge rollout can have
// two. Pods are sorted by name, with terminating ones last.
type daemonIndex map[podinfo.Daemon][]*Placed

// podToReplace returns the Pod that the DaemonSet's next Pod on that node would replace, or nil.
func (d daemonIndex) podToReplace(place podinfo.Daemon) *Placed {
	if there := d[place]; len(there) > 0 {
		return there[0]
	}
	return nil
}

func (d daemonIndex) add(p *Placed) {
	if p.Extra == nil || p.Extra.daemon == (podinfo.Daemon{}) {
		return
	}
	at, _ := slices.BinarySearchFunc(d[p.Extra.daemon], p, terminatingLast)
	d[p.Extra.daemon] = slices.Insert(d[p.Extra.daemon], at, p)
}

func (d daemonIndex) remove(p *Placed) {
	if p.Extra == nil {
		return
	}
	if left := deletePod(d[p.Extra.daemon], p); len(left) > 0 {
		d[p.Extra.daemon] = left
	} else {
		delete(d, p.Extra.daemon)
	}
}

func terminatingLast(a, b *Placed) int {
	switch {
	case a.terminating == b.terminating:
		return ByName(a, b)
	case a.terminating:
		return 1
	}
	return -1
}
