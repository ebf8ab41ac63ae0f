package describe

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
)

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
	NodeCounts *v1alpha1.NodeCounts `json:"nodeCounts,omitempty"`
	Exclusive  *v1alpha1.Exclusive  `json:"exclusive,omitempty"`
	// ReservedByOthers is set if other classes reserve some or all of its nodes.
	ReservedByOthers *Reservation                         `json:"reservedByOthers,omitempty"`
	Preferred        []v1alpha1.PreferredNodeSelectorTerm `json:"preferredNodeSelectorTerms,omitempty"`
	Spread           []v1alpha1.TopologySpread            `json:"topologySpread,omitempty"`
	// Tolerations are those that the class adds to its Pods, including those of its reserved taints.
	Tolerations []v1alpha1.Toleration `json:"tolerations,omitempty"`
	// Unusable holds those of Nodes that take no new Pod of the class, and so add nothing to its capacity.
	Unusable map[string]bool `json:"-"`
	// Usage is omitted if the Pods could not be read, and in the report of affinityctl status.
	Usage *Usage `json:"usage,omitempty"`
}

// IsReserved reports whether only some namespaces can use the class.
func (c *Class) IsReserved() bool {
	return c.Exclusive != nil || c.ReservedByOthers != nil && c.ReservedByOthers.All
}

// Reservation describes the nodes of a class that other classes reserve.
type Reservation struct {
	Classes []string `json:"classes"` // that reserve them, sorted
	Nodes   int      `json:"nodes"`   // 0 if only the selectors show the reservation
	All     bool     `json:"all"`     // a namespace can use the class only if it may use one of those
	// Untainted counts the Nodes that lack a taint of such a class, so that other namespaces still reach them.
	Untainted int `json:"untainted,omitempty"`
}

// Usage describes the workloads of governed namespaces that have a class, from an annotation, a
// default or their release.
type Usage struct {
	Workloads []scan.ClassUser `json:"workloads"` // sorted by namespace and name
	Pods      int              `json:"pods"`
	// PreferredDefault counts the Pods that only prefer the class. Workloads and Pods do not include them.
	PreferredDefault *scan.PreferredDefault `json:"preferredDefault,omitempty"`
	// Preferring lists the workloads that only prefer the class, sorted like Workloads.
	Preferring []scan.ClassUser `json:"preferring,omitempty"`
	// Incomplete is true if some workloads or their owners could not be read, so that there may be more.
	Incomplete bool `json:"incomplete,omitempty"`
}

// NamespaceView describes a class as one namespace sees it.
type NamespaceView struct {
	Allowed string            `json:"allowed"` // yes, no, or unknown
	Default bool              `json:"default"`
	Free    map[string]string `json:"free,omitempty"` // unrequested cpu and memory on the nodes that a Pod of the class can use; omitted if unknown
}

// Classes describes every class, sorted by name. s must keep complete AffinityClasses, Nodes and
// Namespaces (see state.Options.Whole).
func Classes(s *state.State) []Class {
	nodes := state.Objects[*corev1.Node](s, state.Node)
	releases := s.Releases().All()
	namespacesByClass := map[string][]string{}
	for _, namespace := range state.Objects[*corev1.Namespace](s, state.Namespace) {
		settings, _ := s.Policy().Namespace(namespace.Name)
		classes := sets.New(settings.Classes()...)
		for _, class := range s.Policy().Exclusive() {
			if class.Grants(namespace.Name) {
				classes.Insert(class.Name())
			}
		}
		for class := range classes {
			namespacesByClass[class] = append(namespacesByClass[class], namespace.Name)
		}
	}

	found := []Class{}
	for _, class := range state.Objects[*v1alpha1.AffinityClass](s, state.AffinityClass) {
		c := newClass(s, class, nodes, releases)
		c.Namespaces = namespacesByClass[class.Name]
		found = append(found, c)
	}
	return found
}

func newClass(s *state.State, class *v1alpha1.AffinityClass, nodes []*corev1.Node, releases []*lineage.Object) Class {
	spec := &class.Spec
	c := Class{
		Name:        class.Name,
		Description: spec.Description,
		Selector:    spec.NodeSelector,
		Terms:       spec.NodeSelectorTerms,
		Exclusive:   spec.Exclusive,
		Preferred:   spec.PreferredNodeSelectorTerms,
		Spread:      spec.TopologySpread,
		Tolerations: spec.Tolerations,
		Nodes:       []string{},
		Releases:    []string{},
		Tenants:     []string{},
	}

	compiled, err := s.Policy().Class(class.Name)
	if err != nil {
		c.Action = spec.EnforcementAction
		c.Invalid = err.Error()
		c.NodeCounts = &v1alpha1.NodeCounts{}
		return c
	}

	c.Action = compiled.Action()
	c.Tolerations = compiled.Scheduling().Tolerations // with those of the reserved taints
	// Several classes can be marked as the default, but only the first, which is the newest, has an effect.
	c.Default = slices.Index(s.Policy().DefaultClasses(), class.Name) == 0

	c.NodeCounts = source.CountNodes(s, class, compiled, nodes)
	if s.Unread("", state.Node) == nil {
		for _, node := range nodes {
			if compiled.Has(node) {
				c.Nodes = append(c.Nodes, node.Name)
			}
		}
		c.Unusable = unusableNodes(compiled, nodes)
	}
	c.ReservedByOthers = findReservation(compiled, s.Policy().Exclusive(), nodes)

	for _, release := range releases {
		if policy.OfRelease(release).Class == class.Name {
			c.Releases = append(c.Releases, release.Namespace+"/"+release.Name)
		}
		if policy.DeliveredClass(release) == class.Name {
			c.DeliveredReleases = append(c.DeliveredReleases, release.Namespace+"/"+release.Name)
		}
	}

	for _, namespace := range s.Policy().TenantNamespaces() {
		tenant, _ := s.Policy().TenantOf(namespace)
		if tenant.Default == class.Name || slices.Contains(tenant.Allowed, class.Name) {
			c.Tenants = append(c.Tenants, tenant.Namespace+"/"+tenant.Name)
		}
	}
	slices.Sort(c.Tenants)
	return c
}

// unusableNodes returns the nodes of a class that are cordoned, or have a taint that the class does not tolerate.
func unusableNodes(class *affinityclass.Class, nodes []*corev1.Node) map[string]bool {
	unusable := map[string]bool{}
	for _, node := range nodes {
		if class.Has(node) && (node.Spec.Unschedulable || len(taints.Blocking(class, node)) > 0) {
			unusable[node.Name] = true
		}
	}
	return unusable
}

// findReservation returns nil unless one of the other exclusive classes reserves nodes of a class.
func findReservation(class *affinityclass.Class, exclusive []*affinityclass.Class, nodes []*corev1.Node) *Reservation {
	others := slices.DeleteFunc(slices.Clone(exclusive), func(other *affinityclass.Class) bool { return other.Name() == class.Name() })
	if len(others) == 0 {
		return nil
	}

	reservers, reserved, untainted := sets.New[string](), sets.New[string](), sets.New[string]()
	total := 0
	for _, node := range nodes {
		if !class.Has(node) {
			continue
		}
		total++
		for _, other := range others {
			counts := other.CountNodes([]*corev1.Node{node})
			if counts.Matching > 0 {
				reservers.Insert(other.Name())
				reserved.Insert(node.Name)
			}
			if counts.Untainted > 0 {
				untainted.Insert(node.Name)
			}
		}
	}

	// An autoscaler may add other nodes to the class, unless its selector rules that out.
	all := total > 0 && reserved.Len() == total && !class.ScalesFromZero()
	for _, other := range classref.Enclosing(class, others) {
		reservers.Insert(other.Name())
		all = true
	}

	if reservers.Len() == 0 {
		return nil
	}
	return &Reservation{Classes: sets.List(reservers), Nodes: reserved.Len(), All: all, Untainted: untainted.Len()}
}
