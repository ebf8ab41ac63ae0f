package decisions

import (
	"encoding/json"

	"k8s.io/apimachinery/pkg/types"
)

// Builder fills the Spec of an AffinityReplay, up to MaxBytes. It writes the compact format (compact.go), which
// splits a decision into parts, and stores equal parts only once.
type Builder struct {
	Spec *Spec

	bytes int // the size of Spec as JSON, so far
	// The indexes of the stored parts, by their JSON.
	decisionIndex, labelsIndex map[string]int
}

// NewBuilder returns a Builder with an empty Spec.
func NewBuilder(settings Settings) *Builder {
	spec := &Spec{Settings: settings, Owners: map[types.UID][]*Decision{}, Skipped: map[string]Reason{}}
	spec.Compact = &Compact{Owners: map[types.UID][]OwnerEntry{}}
	return &Builder{Spec: spec, decisionIndex: map[string]int{}, labelsIndex: map[string]int{}}
}

// Skip records why a sample has no decision, and reports whether there was room. A sample holds the scheduling
// fields that the Pods of one owner share.
func (b *Builder) Skip(id string, reason Reason) bool {
	if !b.reserve(len(id) + len(reason) + len(`"":"",`)) {
		return false
	}
	b.Spec.Skipped[id] = reason
	return true
}

// Add adds a decision, and reports whether there was room. For a decision that exceeds MaxDecisionBytes, it
// calls Skip instead, and returns that result.
func (b *Builder) Add(d *Decision) bool {
	owner := d.OwnerReferences[0].UID // NewSample rejects a Pod without owners
	keySize := len(owner) + len(`"":[],`)
	if keySize+len(encode(d)) > MaxDecisionBytes {
		return b.Skip(d.ID, OverLimit)
	}

	p := split(d)
	compact := b.Spec.Compact
	entry := p.entry
	size := keySize

	// Reuse the parts that are already stored. A new one gets the next index, and needs room.
	decisionJSON := encode(p.shared)
	var hasDecision bool
	entry.Decision, hasDecision = b.decisionIndex[decisionJSON]
	if !hasDecision {
		entry.Decision = len(compact.Decisions)
		size += len(decisionJSON) + len(",")
	}

	labelsJSON := encode(p.labels)
	var hasLabels bool
	entry.Labels, hasLabels = b.labelsIndex[labelsJSON]
	if !hasLabels {
		entry.Labels = len(compact.Labels)
		size += len(labelsJSON) + len(",")
	}

	// Store nothing unless everything fits.
	if !b.reserve(size + len(encode(entry))) {
		return false
	}
	if !hasDecision {
		b.decisionIndex[decisionJSON] = entry.Decision
		compact.Decisions = append(compact.Decisions, p.shared)
	}
	if !hasLabels {
		b.labelsIndex[labelsJSON] = entry.Labels
		compact.Labels = append(compact.Labels, p.labels)
	}
	compact.Owners[owner] = append(compact.Owners[owner], entry)
	return true
}

// reserve counts size against MaxBytes, and reports whether there was room.
func (b *Builder) reserve(size int) bool {
	if b.bytes+size > MaxBytes {
		return false
	}
	b.bytes += size
	return true
}

func encode(value any) string {
	text, _ := json.Marshal(value) // plain data cannot fail
	return string(text)
}

// IsEmpty reports whether the spec says nothing about any sample.
func (s *Spec) IsEmpty() bool {
	hasCompact := s.Compact != nil && len(s.Compact.Owners) > 0
	return len(s.Owners) == 0 && len(s.Skipped) == 0 && !hasCompact
}
