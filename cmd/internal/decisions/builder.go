package decisions

import (
	"encoding/json"

	"k8s.io/apimachinery/pkg/types"
)

// Builder fills a Spec of either format, up to MaxBytes.
type Builder struct {
	Spec *Spec

	bytes int
	// The indexes of the stored parts, by their JSON.
	decisionIndex, labelsIndex map[string]int
}

// NewBuilder returns a Builder with an empty Spec.
func NewBuilder(settings Settings, compact bool) *Builder {
	spec := &Spec{Settings: settings, Owners: map[types.UID][]*Decision{}, Skipped: map[string]Reason{}}
	if compact {
		spec.Compact = &Compact{Owners: map[types.UID][]OwnerEntry{}}
	}
	return &Builder{Spec: spec, decisionIndex: map[string]int{}, labelsIndex: map[string]int{}}
}

// Skip records why a sample has no decision, and reports whether there was room.
func (b *Builder) Skip(id string, reason Reason) bool {
	if !b.reserve(len(id) + len(reason) + len(`"":"",`)) {
		return false
	}
	b.Spec.Skipped[id] = reason
	return true
}

// Add adds a decision, and reports whether there was room. One that exceeds MaxDecisionBytes is skipped.
func (b *Builder) Add(d *Decision) bool {
	owner := d.OwnerReferences[0].UID
	keySize := len(owner) + len(`"":[],`)
	size := keySize + len(encode(d))
	if size > MaxDecisionBytes {
		return b.Skip(d.ID, OverLimit)
	}
	if b.Spec.Compact != nil {
		return b.addCompact(owner, split(d), keySize)
	}
	if !b.reserve(size) {
		return false
	}
	b.Spec.Owners[owner] = append(b.Spec.Owners[owner], d)
	return true
}

func (b *Builder) addCompact(owner types.UID, p parts, size int) bool {
	c := b.Spec.Compact
	decision, labels := encode(p.shared), encode(p.labels)
	var hasDecision, hasLabels bool
	p.entry.Decision, hasDecision = b.decisionIndex[decision]
	if !hasDecision {
		p.entry.Decision, size = len(c.Decisions), size+len(decision)+len(",")
	}
	p.entry.Labels, hasLabels = b.labelsIndex[labels]
	if !hasLabels {
		p.entry.Labels, size = len(c.Labels), size+len(labels)+len(",")
	}
	if !b.reserve(size + len(encode(p.entry))) {
		return false
	}
	if !hasDecision {
		b.decisionIndex[decision], c.Decisions = p.entry.Decision, append(c.Decisions, p.shared)
	}
	if !hasLabels {
		b.labelsIndex[labels], c.Labels = p.entry.Labels, append(c.Labels, p.labels)
	}
	c.Owners[owner] = append(c.Owners[owner], p.entry)
	return true
}

func (b *Builder) reserve(size int) bool {
	if b.bytes+size > MaxBytes {
		return false
	}
	b.bytes += size
	return true
}

func encode(value any) string {
	text, _ := json.Marshal(value) // plain data
	return string(text)
}

// IsEmpty reports whether the spec says nothing about any sample.
func (s *Spec) IsEmpty() bool {
	return len(s.Owners) == 0 && len(s.Skipped) == 0 && (s.Compact == nil || len(s.Compact.Owners) == 0)
}
