package classes

import (
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// Report is the answer about all classes.
type Report struct {
	Classes []Class  `json:"classes"`
	Notes   []string `json:"notes,omitempty"` // what was not read
	seen    coverage
}

// Detail is the answer about one.
type Detail struct {
	Class
	Notes []string `json:"notes,omitempty"` // what was not read
	seen  coverage
}

// Class is one of the classes; with its JSON.
type Class struct {
	Name        string                      `json:"name"`
	Description string                      `json:"description,omitempty"`
	Selector    map[string]string           `json:"nodeSelector,omitempty"`
	Terms       []v1alpha1.NodeSelectorTerm `json:"nodeSelectorTerms,omitempty"`
	Action      v1alpha1.EnforcementAction  `json:"enforcementAction"`
	Nodes       []string                    `json:"nodes"`    // that belong to the class, sorted
	Releases    []string                    `json:"releases"` // that name it, sorted
	Tenants     []string                    `json:"tenants"`  // that refer to it, sorted
	Invalid     string                      `json:"invalid,omitempty"`
	Here        *NamespaceView              `json:"here,omitempty"` // in the namespace that was asked about
}

func (c *Class) selector() string {
	return (&v1alpha1.AffinityClassSpec{NodeSelector: c.Selector, NodeSelectorTerms: c.Terms}).Text()
}

// NamespaceView is what a class is to one namespace.
type NamespaceView struct {
	Allowed string            `json:"allowed"` // yes, no, or unknown
	Default bool              `json:"default"`
	Free    map[string]string `json:"free,omitempty"` // cpu and memory on its nodes that take Pods; absent where not known
}

// unknown is what stands for an answer that could not be had.
const unknown = "unknown"

// coverage is what was looked at for an answer about classes.
type coverage struct {
	namespace string                    // the namespace that is asked about; empty: none
	notes     []string                  // what was not read
	unread    map[schema.GroupKind]bool // the kinds of that: a count of 0 must not look like an answer
}

// markUnread notes a kind that was not read.
func (s *coverage) markUnread(kind schema.GroupKind, note string) {
	if s.unread == nil {
		s.unread = map[schema.GroupKind]bool{}
	}
	s.unread[kind], s.notes = true, append(s.notes, note)
}

// valueOrUnknown is a cell that rests on a kind.
func (s *coverage) valueOrUnknown(kind schema.GroupKind, text string) string {
	if s.unread[kind] {
		return unknown
	}
	return text
}
