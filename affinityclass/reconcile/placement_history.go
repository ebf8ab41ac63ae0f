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
	maxHistoryPerNamespace = 50
	maxHistory             = 20_000
)

// placementHistory are the latest placements by namespace, guarded by the lock of Placements.
type placementHistory struct {
	byNamespace map[string][]v1alpha1.NamespacePlacement
	changed     map[string]bool
	count       int
}

// add keeps what of a record tells nothing of other namespaces: not what else was a candidate,
// nor how many nodes there are.
func (r *placementHistory) add(of *placement.Record) {
	r.put(of.Namespace, v1alpha1.NamespacePlacement{
		Pod: of.Pod, UID: of.UID, At: of.At, Release: of.Release, Node: of.Node, Class: of.Class, Outside: of.Outside, Outcome: string(of.Outcome),
	})
	r.changed[of.Namespace] = true
}

func (r *placementHistory) put(namespace string, placements ...v1alpha1.NamespacePlacement) {
	if r.byNamespace == nil || r.count+len(placements) > maxHistory {
		r.byNamespace, r.changed, r.count = map[string][]v1alpha1.NamespacePlacement{}, map[string]bool{}, 0
	}
	before := r.byNamespace[namespace]
	all := slices.Concat(before, placements)
	all = all[max(0, len(all)-maxHistoryPerNamespace):]
	r.byNamespace[namespace], r.count = all, r.count+len(all)-len(before)
}

// takeChangedNamespaces are the namespaces with other placements than when it was last asked.
func (p *Placements) takeChangedNamespaces() map[string]bool {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	changed := p.history.changed
	p.history.changed = map[string]bool{}
	return changed
}

// historyOf are the latest placements of a namespace, the oldest first, as long as they are kept.
func (p *Placements) historyOf(namespace string) []v1alpha1.NamespacePlacement {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	oldest := time.Now().Add(-p.Keep).UTC().Format(time.RFC3339)
	return slices.DeleteFunc(slices.Clone(p.history.byNamespace[namespace]), func(one v1alpha1.NamespacePlacement) bool {
		return strings.Compare(one.At, oldest) < 0
	})
}

// restoreHistory takes over what the replica before has shown to a namespace.
func (p *Placements) restoreHistory(namespace string, placements []v1alpha1.NamespacePlacement) {
	if p == nil || len(placements) == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.history.byNamespace[namespace]) == 0 {
		p.history.put(namespace, placements...)
	}
}
