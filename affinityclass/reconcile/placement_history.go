package reconcile

import (
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// What each namespace is shown of its own placements: the latest, of a bound for all.
const (
	recentInOne = 50
	recentInAll = 20_000
)

// recent are the latest placements by namespace, guarded by the lock of Placements.
type recent struct {
	known   map[string][]v1alpha1.NamespacePlacement
	changed map[string]bool
	count   int
}

// add keeps what of a record tells nothing of other namespaces: not what else was a candidate,
// nor how many nodes there are.
func (r *recent) add(of *placement.Record) {
	r.put(of.Namespace, v1alpha1.NamespacePlacement{
		Pod: of.Pod, UID: of.UID, At: of.At, Release: of.Release, Node: of.Node, Class: of.Class, Outside: of.Outside, Outcome: string(of.Outcome),
	})
	r.changed[of.Namespace] = true
}

func (r *recent) put(namespace string, placements ...v1alpha1.NamespacePlacement) {
	if r.known == nil || r.count+len(placements) > recentInAll {
		r.known, r.changed, r.count = map[string][]v1alpha1.NamespacePlacement{}, map[string]bool{}, 0
	}
	before := r.known[namespace]
	all := slices.Concat(before, placements)
	all = all[max(0, len(all)-recentInOne):]
	r.known[namespace], r.count = all, r.count+len(all)-len(before)
}

// latest are the namespaces with other placements than when it was last asked.
func (p *Placements) latest() map[string]bool {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	changed := p.recent.changed
	p.recent.changed = map[string]bool{}
	return changed
}

// of are the latest placements of a namespace, the oldest first, as long as they are kept.
func (p *Placements) of(namespace string) []v1alpha1.NamespacePlacement {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	oldest := time.Now().Add(-p.Keep).UTC().Format(time.RFC3339)
	return slices.DeleteFunc(slices.Clone(p.recent.known[namespace]), func(one v1alpha1.NamespacePlacement) bool {
		return strings.Compare(one.At, oldest) < 0
	})
}

// remember takes over what the replica before has shown to a namespace.
func (p *Placements) remember(namespace string, placements []v1alpha1.NamespacePlacement) {
	if p == nil || len(placements) == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.recent.known[namespace]) == 0 {
		p.recent.put(namespace, placements...)
	}
}
