package main

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
)

// classList is the answer about all classes.
type classList struct {
	Classes []classItem `json:"classes"`
	Notes   []string    `json:"notes,omitempty"` // what was not read
	seen    sight
}

// Text is the list for people.
func (l *classList) Text(width int) string {
	if len(l.Classes) == 0 {
		return "No AffinityClasses found.\n" + output.Notes(l.Notes, width)
	}
	if l.seen.here != "" {
		return l.hereText(width)
	}
	rows := make([]output.Row, 0, len(l.Classes))
	for _, c := range l.Classes {
		rows = append(rows, output.Row{Note: c.Invalid, Cells: []string{
			c.Name, cmp.Or(c.selector(), "-"), string(c.Action),
			l.seen.of(state.Node, strconv.Itoa(len(c.Nodes))), l.seen.of(state.HelmRelease, strconv.Itoa(len(c.Releases))), l.seen.of(state.Tenant, strconv.Itoa(len(c.Tenants)))}})
	}
	return output.Table(width, []string{"NAME", "SELECTOR", "ACTION", "NODES", "RELEASES", "TENANTS"}, rows) + output.Notes(l.Notes, width)
}

// oneClass is the answer about one.
type oneClass struct {
	classItem
	Notes []string `json:"notes,omitempty"` // what was not read
	seen  sight
}

// Text is all that is known of the class, for people.
func (c *oneClass) Text(width int) string {
	var b strings.Builder
	for _, line := range [][2]string{
		{"Name", c.Name}, {"Description", c.Description}, {"Selector", c.selector()}, {"Action", string(c.Action)},
		{"Invalid", c.Invalid}, {"Nodes", c.seen.of(state.Node, names(c.Nodes))},
		{"Releases", c.seen.of(state.HelmRelease, names(c.Releases))}, {"Tenants", c.seen.of(state.Tenant, names(c.Tenants))},
	} {
		if line[1] != "" {
			fmt.Fprintf(&b, "%-13s%s\n", line[0]+":", line[1])
		}
	}
	return b.String() + output.Notes(c.Notes, width)
}

// names counts and lists.
func names(all []string) string {
	if len(all) == 0 {
		return "0"
	}
	return fmt.Sprintf("%d (%s)", len(all), strings.Join(all, ", "))
}

// classItem is one of the classes; with its JSON.
type classItem struct {
	Name        string                      `json:"name"`
	Description string                      `json:"description,omitempty"`
	Selector    map[string]string           `json:"nodeSelector,omitempty"`
	Terms       []v1alpha1.NodeSelectorTerm `json:"nodeSelectorTerms,omitempty"`
	Action      v1alpha1.EnforcementAction  `json:"enforcementAction"`
	Nodes       []string                    `json:"nodes"`    // that belong to the class, sorted
	Releases    []string                    `json:"releases"` // that name it, sorted
	Tenants     []string                    `json:"tenants"`  // that refer to it, sorted
	Invalid     string                      `json:"invalid,omitempty"`
	Here        *classHere                  `json:"here,omitempty"` // in the namespace that was asked about
}

// classItems answers for every class of a State that keeps classes, nodes and Tenants whole,
// sorted by name.
func classItems(s *state.State) []classItem {
	found, nodes, releases := []classItem{}, state.Objects[*corev1.Node](s, state.Node), s.Releases().All()
	for _, class := range state.Objects[*v1alpha1.AffinityClass](s, state.AffinityClass) {
		found = append(found, describeClass(s, class, nodes, releases))
	}
	return found
}

func describeClass(s *state.State, class *v1alpha1.AffinityClass, nodes []*corev1.Node, releases []*lineage.Object) classItem {
	c := classItem{Name: class.Name, Description: class.Spec.Description, Selector: class.Spec.NodeSelector,
		Terms: class.Spec.NodeSelectorTerms, Nodes: []string{}, Releases: []string{}, Tenants: []string{}}
	compiled, err := s.Policy().Class(class.Name)
	if err != nil {
		c.Action, c.Invalid = class.Spec.EnforcementAction, err.Error()
		return c
	}
	c.Action = compiled.Action()
	for _, node := range nodes {
		if compiled.Has(node) {
			c.Nodes = append(c.Nodes, node.Name)
		}
	}
	for _, release := range releases {
		if policy.OfRelease(release).Class == class.Name {
			c.Releases = append(c.Releases, release.Namespace+"/"+release.Name)
		}
	}
	for _, namespace := range s.Policy().TenantNamespaces() {
		if tenant, _ := s.Policy().TenantOf(namespace); tenant.Default == class.Name || slices.Contains(tenant.Allowed, class.Name) {
			c.Tenants = append(c.Tenants, tenant.Namespace+"/"+tenant.Name)
		}
	}
	slices.Sort(c.Tenants)
	return c
}

func (c *classItem) selector() string {
	return (&v1alpha1.AffinityClassSpec{NodeSelector: c.Selector, NodeSelectorTerms: c.Terms}).Text()
}
