package reconcile

import (
	"slices"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file keeps the recent Pod placements of each namespace, which its NamespaceAffinity object
// shows. If placements are not recorded, the *Placements is nil, and its methods here do nothing.

// Limits on the recent placements that are shown in NamespaceAffinity objects.
const (
	maxHistoryPerNamespace = 50
	maxHistory             = 20_000
)

// placementHistory holds the recent placements of each namespace. Placements.mu guards it.
type placementHistory struct {
	byNamespace map[string][]v1alpha1.NamespacePlacement
	changed     map[string]bool // the namespaces with new placements; see takeChangedNamespaces
	count       int             // the number of placements in all namespaces
}

// add stores the parts of a record that reveal nothing about other namespaces. It omits the
// candidate nodes and their number.
func (h *placementHistory) add(record *placement.Record) {
	h.put(record.Namespace, v1alpha1.NamespacePlacement{
		Pod: record.Pod, UID: record.UID, At: record.At, Release: record.Release,
		Node: record.Node, Class: record.Class, Outside: record.Outside, Outcome: string(record.Outcome),
	})
	h.changed[record.Namespace] = true
}

// put appends placements to a namespace's history, and drops its oldest beyond maxHistoryPerNamespace. If
// the total would exceed maxHistory, put first clears the history of all namespaces.
func (h *placementHistory) put(namespace string, placements ...v1alpha1.NamespacePlacement) {
	if h.byNamespace == nil || h.count+len(placements) > maxHistory {
		*h = placementHistory{byNamespace: map[string][]v1alpha1.NamespacePlacement{}, changed: map[string]bool{}}
	}

	before := h.byNamespace[namespace]
	after := slices.Concat(before, placements)
	after = after[max(0, len(after)-maxHistoryPerNamespace):]

	h.byNamespace[namespace] = after
	h.count += len(after) - len(before)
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

	// RFC 3339 times in UTC sort like strings.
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
