package classes

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
)

// Report lists the AffinityClasses.
type Report struct {
	Classes   []describe.Class    `json:"classes"`
	Namespace *describe.Namespace `json:"namespace,omitempty"` // the policy of the namespace; set only with -n
	// Unread lists the kinds that were not read. The lists of each class that depend on them are empty.
	Unread []string `json:"unread,omitempty"`
	Notes  []string `json:"notes,omitempty"` // data that could not be read
	seen   coverage
	usage  *scan.ClassUsage // nil if the workloads could not be read
}

// Detail describes one AffinityClass.
type Detail struct {
	describe.Class
	// ByHand lists the workloads of governed namespaces that select its nodes with constraints of their own, and so would
	// not follow an edit of the class. It is omitted if the workloads could not be read.
	ByHand []advise.ByHand `json:"byHand,omitzero"`
	// Occupancy is omitted unless the nodes and the Pods of all namespaces could be read.
	Occupancy *Occupancy `json:"occupancy,omitempty"`
	// UsableBy lists the namespaces that may use a reserved class. It is omitted for another class, and unless all
	// Namespaces and Tenants were read.
	UsableBy []string `json:"usableBy,omitzero"`

	Unread []string `json:"unread,omitempty"` // kinds that were not read
	Notes  []string `json:"notes,omitempty"`  // data that could not be read

	namespace *describe.Namespace
	seen      coverage
}

func selectorText(c *describe.Class) string {
	return (&v1alpha1.AffinityClassSpec{NodeSelector: c.Selector, NodeSelectorTerms: c.Terms}).Text()
}

// unknown is shown in place of a value that could not be determined.
const unknown = "unknown"

// coverage records which kinds could not be read.
type coverage struct {
	namespace string                    // namespace from -n, or empty
	notes     []string                  // one note per problem
	unread    map[schema.GroupKind]bool // counts of these kinds are shown as unknown, not as 0
}

// markUnread records that a kind was not read. A note makes the command exit with status 1.
func (s *coverage) markUnread(kind schema.GroupKind, notes ...string) {
	if s.unread == nil {
		s.unread = map[schema.GroupKind]bool{}
	}
	s.unread[kind] = true
	s.notes = append(s.notes, notes...)
}

// unreadKinds returns the sorted names of the kinds that were not read.
func (s *coverage) unreadKinds() []string {
	var kinds []string
	for kind := range s.unread {
		kinds = append(kinds, kind.Kind)
	}
	slices.Sort(kinds)
	return kinds
}

// valueOrUnknown returns text if the kind was read, and "unknown" otherwise.
func (s *coverage) valueOrUnknown(kind schema.GroupKind, text string) string {
	if s.unread[kind] {
		return unknown
	}
	return text
}
