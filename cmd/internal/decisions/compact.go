package decisions

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file defines the compact format. The API server encodes and parses a policy's whole parameter
// for each Pod, so the format stores each distinct decision once.
//
// For example, the ReplicaSets of ten Deployments in one class get the same nodeSelector and tolerations. Their
// decisions then become one SharedDecision and ten small OwnerEntry values. split divides a decision into those parts
// for the Builder, and join puts it together again for a reader.

// Compact holds decisions in three parts: what many owners share, what the owners of one release share,
// and what belongs to one owner.
type Compact struct {
	Decisions []SharedDecision `json:"decisions,omitempty"`
	Labels    []LabelSet       `json:"labels,omitempty"`
	// Owners holds the entries by the UID in a Pod's first owner reference.
	Owners map[types.UID][]OwnerEntry `json:"owners"`
}

// SharedDecision is a Decision without its ID, its labels, and the name and UID of its first owner.
type SharedDecision struct {
	Decision
	// RevisionLabel is the key under which AddSpread selects OwnerEntry.Revision.
	RevisionLabel string `json:"revisionLabel,omitempty"`
}

// LabelSet holds the Labels and AddLabels of a Decision.
type LabelSet struct {
	Labels    map[string]string `json:"labels,omitempty"`
	AddLabels map[string]string `json:"addLabels,omitempty"`
}

// OwnerEntry completes a SharedDecision for one owner.
type OwnerEntry struct {
	Name     string `json:"name"`
	Decision int    `json:"decision"` // an index into Compact.Decisions
	Labels   int    `json:"labels"`   // an index into Compact.Labels
	// Workload, if set, is the value of the workload label. The constraints in AddSpread then lack their
	// selectors, which select Workload and Revision, and Record has placeholders for both values.
	Workload string `json:"workload,omitempty"`
	Revision string `json:"revision,omitempty"`
}

const (
	workloadPlaceholder = "$(workload)"
	revisionPlaceholder = "$(revision)"
)

// parts is one decision in the compact format. The indexes in its entry are not used.
type parts struct {
	shared SharedDecision
	labels LabelSet
	entry  OwnerEntry
}

// split returns the parts of a decision. If its spread does not have the usual selectors, they stay in
// the shared part.
func split(d *Decision) parts {
	owner := d.OwnerReferences[0]
	p := parts{
		shared: SharedDecision{Decision: *d},
		labels: LabelSet{Labels: d.Labels, AddLabels: d.AddLabels},
		entry:  OwnerEntry{Name: owner.Name},
	}
	p.shared.ID = ""
	p.shared.Labels = nil
	p.shared.AddLabels = nil
	p.shared.OwnerReferences = withFirstOwner(d.OwnerReferences, "", "")

	hasSpreadSelector := len(d.AddSpread) > 0 && d.AddSpread[0].LabelSelector != nil
	if !hasSpreadSelector {
		return p
	}

	// Use the smaller form only if it joins to the same decision. It does not if a selector has a third label, for example.
	smaller := p.withoutSelectors()
	if equality.Semantic.DeepEqual(smaller.join(owner.UID), p.join(owner.UID)) {
		return smaller
	}
	return p
}

// withoutSelectors moves the values that the spread selects into the owner's entry. A selector such as
// {workload label: web, pod-template-hash: 5d4f} differs for each owner. Without it, the owners can share one decision.
func (p parts) withoutSelectors() parts {
	for key, value := range p.shared.AddSpread[0].LabelSelector.MatchLabels {
		if key == affinityclass.WorkloadLabel {
			p.entry.Workload = value
		} else {
			p.shared.RevisionLabel = key
			p.entry.Revision = value
		}
	}

	p.shared.AddSpread = slices.Clone(p.shared.AddSpread)
	for i := range p.shared.AddSpread {
		p.shared.AddSpread[i].LabelSelector = nil
	}

	p.labels.AddLabels = maps.Clone(p.labels.AddLabels)
	delete(p.labels.AddLabels, affinityclass.WorkloadLabel)

	// Record is the JSON of the injected annotation. With the quotes, only whole strings are replaced.
	p.shared.Record = strings.NewReplacer(
		`"`+p.entry.Workload+`"`, `"`+workloadPlaceholder+`"`,
		`"`+p.entry.Revision+`"`, `"`+revisionPlaceholder+`"`,
	).Replace(p.shared.Record)
	return p
}

// join returns the whole decision, as the policies assemble it.
func (p parts) join(owner types.UID) *Decision {
	d := p.shared.Decision
	d.OwnerReferences = withFirstOwner(d.OwnerReferences, p.entry.Name, owner)
	d.Labels = p.labels.Labels
	d.AddLabels = p.labels.AddLabels

	// The ID is a digest of d.Input alone, which is complete now: none of the fields restored below belongs to it.
	// The second result is a size, not an error.
	d.ID, _ = d.digest()

	selectorsWereMoved := p.entry.Workload != ""
	if !selectorsWereMoved {
		return &d
	}

	// Undo withoutSelectors.
	peers := map[string]string{affinityclass.WorkloadLabel: p.entry.Workload}
	d.AddLabels = labels.Merge(d.AddLabels, peers)
	if p.shared.RevisionLabel != "" {
		peers[p.shared.RevisionLabel] = p.entry.Revision
	}

	d.AddSpread = slices.Clone(d.AddSpread)
	for i := range d.AddSpread {
		d.AddSpread[i].LabelSelector = &metav1.LabelSelector{MatchLabels: peers}
	}

	d.Record = strings.ReplaceAll(d.Record, workloadPlaceholder, p.entry.Workload)
	d.Record = strings.ReplaceAll(d.Record, revisionPlaceholder, p.entry.Revision)
	return &d
}

// withFirstOwner returns a copy of owners in which the first has the given name and UID.
func withFirstOwner(owners []metav1.OwnerReference, name string, uid types.UID) []metav1.OwnerReference {
	owners = slices.Clone(owners)
	owners[0].Name, owners[0].UID = name, uid
	return owners
}

// expand returns the whole decisions by owner.
func (c *Compact) expand() (map[types.UID][]*Decision, error) {
	owners := map[types.UID][]*Decision{}
	for owner, entries := range c.Owners {
		for i, entry := range entries {
			hasDecision := entry.Decision >= 0 && entry.Decision < len(c.Decisions) && len(c.Decisions[entry.Decision].OwnerReferences) > 0
			hasLabels := entry.Labels >= 0 && entry.Labels < len(c.Labels)
			if !hasDecision || !hasLabels {
				return nil, fmt.Errorf("spec.compact.owners[%s][%d] refers to a decision or labels that do not exist", owner, i)
			}

			p := parts{shared: c.Decisions[entry.Decision], labels: c.Labels[entry.Labels], entry: entry}
			owners[owner] = append(owners[owner], p.join(owner))
		}
	}
	return owners, nil
}
