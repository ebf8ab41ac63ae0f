package reconcile

import (
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file keeps the recent Pod placements of each namespace, which its NamespaceAffinity object
// shows.

// Limits on the recent placements that are shown in NamespaceAffinity objects.
const (
	maxHistoryPerNamespace = 50
	maxHistory             = 20_000
)

// placementHistory holds the recent placements of each namespace. Placements.mu guards it.
type placementHistory struct {
	byNamespace map[string][]v1alpha1.NamespacePlacement
	changed     map[string]bool
	count       int
}

// add stores the parts of a record that reveal nothing about other namespaces. It omits the
// candidate nodes and their number.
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

// takeChangedNamespaces returns the namespaces with new placements since the last call.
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

// historyOf returns the unexpired placements of a namespace, oldest first.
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

// restoreHistory loads the placements that the previous leader wrote, unless there are newer ones.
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
