package classes

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/tenants"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

// Report lists the AffinityClasses.
type Report struct {
	Classes   []Class            `json:"classes"`
	Namespace *tenants.Namespace `json:"namespace,omitempty"` // the policy of the namespace; set only with -n
	// Unread lists the kinds that were not read. The lists of each class that depend on them are empty.
	Unread []string `json:"unread,omitempty"`
	Notes  []string `json:"notes,omitempty"` // data that could not be read
	seen   coverage
}

// Detail describes one AffinityClass.
type Detail struct {
	Class
	// Occupancy is omitted unless the nodes and the Pods of all namespaces could be read.
	Occupancy *Occupancy `json:"occupancy,omitempty"`
	// UsableBy lists the namespaces that may use a reserved class, for the web UI. It is nil for another class, and
	// unless all Namespaces and Tenants were read.
	UsableBy []string `json:"-"`

	Unread []string `json:"unread,omitempty"` // kinds that were not read
	Notes  []string `json:"notes,omitempty"`  // data that could not be read

	namespace *tenants.Namespace
	seen      coverage
}

// Class is an AffinityClass with its nodes and its users.
type Class struct {
	Name        string                      `json:"name"`
	Description string                      `json:"description,omitempty"`
	Selector    map[string]string           `json:"nodeSelector,omitempty"`
	Terms       []v1alpha1.NodeSelectorTerm `json:"nodeSelectorTerms,omitempty"`
	Action      v1alpha1.EnforcementAction  `json:"enforcementAction"`
	Nodes       []string                    `json:"nodes"`    // nodes in the class, sorted
	Releases    []string                    `json:"releases"` // releases that use the class, sorted
	Tenants     []string                    `json:"tenants"`  // Tenants that refer to the class, sorted
	Invalid     string                      `json:"invalid,omitempty"`
	Here        *NamespaceView              `json:"here,omitempty"` // set only with -n

	// DeliveredReleases lists the releases that hold a copy of the selector, which keeps it from being edited.
	DeliveredReleases []string `json:"deliveredReleases,omitempty"`

	// Default is true for the default class of the cluster. If several are marked, only the newest is that.
	Default bool `json:"default,omitempty"`

	Namespaces []string `json:"namespaces,omitempty"` // namespaces whose annotations name the class, or for which it is reserved; sorted
	// NodeCounts counts the nodes. If they were not read, it comes from the class's status, or is omitted.
	NodeCounts *v1alpha1.NodeCounts                 `json:"nodeCounts,omitempty"`
	Exclusive  *v1alpha1.Exclusive                  `json:"exclusive,omitempty"`
	Preferred  []v1alpha1.PreferredNodeSelectorTerm `json:"preferredNodeSelectorTerms,omitempty"`
	Spread     []v1alpha1.TopologySpread            `json:"topologySpread,omitempty"`
	// Tolerations are those that the class adds to its Pods, for the web UI's sample Pod spec.
	Tolerations []v1alpha1.Toleration `json:"-"`
	// Unusable holds those of Nodes that take no new Pod of the class, and so add nothing to its capacity.
	Unusable map[string]bool `json:"-"`
	// Usage is omitted if the Pods could not be read, and in the report of affinityctl status.
	Usage *Usage `json:"usage,omitempty"`
}

// Usage describes the workloads of governed namespaces that have a class, from an annotation, a
// default or their release.
type Usage struct {
	Workloads []scan.ClassUser `json:"workloads"` // sorted by namespace and name
	Pods      int              `json:"pods"`
	// PreferredDefault counts the Pods that only prefer the class. Workloads and Pods do not include them.
	PreferredDefault *scan.PreferredDefault `json:"preferredDefault,omitempty"`
	// Incomplete is true if some workloads or their owners could not be read, so that there may be more.
	Incomplete bool `json:"incomplete,omitempty"`
}

func (c *Class) selector() string {
	return (&v1alpha1.AffinityClassSpec{NodeSelector: c.Selector, NodeSelectorTerms: c.Terms}).Text()
}

// NamespaceView describes a class as one namespace sees it.
type NamespaceView struct {
	Allowed string            `json:"allowed"` // yes, no, or unknown
	Default bool              `json:"default"`
	Free    map[string]string `json:"free,omitempty"` // unrequested cpu and memory on the nodes that a Pod of the class can use; omitted if unknown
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
