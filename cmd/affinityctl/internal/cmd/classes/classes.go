package classes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/tenants"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/policycheck"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
)

// This file runs "affinityctl classes", which lists the AffinityClasses.

// Options select how the classes are described.
type Options struct {
	// ForNamespace adds a NamespaceView for the source's namespace.
	ForNamespace bool
}

// Run lists the AffinityClasses with their nodes, and with the workloads, releases and Tenants that
// use them.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	report, _, err := listClasses(ctx, src, loadOptions{forNamespace: o.ForNamespace, allPods: o.ForNamespace})
	return report, err
}

// listClasses returns the report of Run, and the objects that it was built from.
func listClasses(ctx context.Context, src *source.Source, o loadOptions) (*Report, *state.State, error) {
	var seen coverage // the loader records in it what could not be read
	load := seen.loadCluster
	fromSnapshot := len(src.Files) > 0
	if fromSnapshot {
		load = seen.loadFiles
	}
	read, inventory, err := load(ctx, src, o)
	if err != nil {
		return nil, nil, err
	}

	report := &Report{Classes: DescribeAll(read), Unread: seen.unreadKinds(), Notes: seen.notes, seen: seen}
	// There is no inventory of workloads if the user may not read them.
	if inventory != nil && !inventory.PodsUnread() {
		if err := addUsage(ctx, src, inventory, report.Classes); err != nil {
			return nil, nil, exit.Unavailable(err)
		}
	}
	if seen.namespace != "" { // the loader sets it for o.forNamespace
		report.Namespace = new(tenants.DescribeNamespace(read, seen.namespace))
		describeForNamespace(read, report.Namespace, report.Classes)
	}
	return report, read, nil
}

// DescribeOptions select one class.
type DescribeOptions struct {
	Options
	Name string // NAME or class/NAME
}

// Describe reports on one AffinityClass.
func Describe(ctx context.Context, src *source.Source, o DescribeOptions) (*Detail, error) {
	all, read, err := listClasses(ctx, src, loadOptions{forNamespace: o.ForNamespace, allPods: true})
	if err != nil {
		return nil, err
	}

	name := source.TrimKind(o.Name, "class", "affinityclass", "affinityclasses")
	at := slices.IndexFunc(all.Classes, func(c Class) bool { return c.Name == name })
	if at < 0 {
		return nil, fmt.Errorf("AffinityClass %q not found%s", name, output.DidYouMeanClass(name, output.MapSlice(all.Classes, func(c Class) string { return c.Name })))
	}
	return &Detail{
		Class: all.Classes[at], Occupancy: occupancyOf(read, &all.Classes[at]), UsableBy: namespacesThatMayUse(read, all, &all.Classes[at]),
		Unread: all.Unread, Notes: all.Notes, namespace: all.Namespace, seen: all.seen,
	}, nil
}

// namespacesThatMayUse returns the value of Detail.UsableBy.
func namespacesThatMayUse(read *state.State, all *Report, class *Class) []string {
	isComplete := all.Namespace == nil && !all.seen.unread[state.Namespace] && !all.seen.unread[state.Tenant]
	if class.Exclusive == nil || !isComplete {
		return nil
	}

	names := []string{}
	access := tenants.NewClassAccess(read)
	for _, namespace := range state.Objects[*corev1.Namespace](read, state.Namespace) {
		if access.MayUse(namespace.Name, class.Name) {
			names = append(names, namespace.Name)
		}
	}
	return names
}

// addUsage sets the Usage of each class.
func addUsage(ctx context.Context, src *source.Source, inventory *source.Inventory, found []Class) error {
	var (
		users        map[string][]scan.ClassUser
		preferred    map[string]*scan.PreferredDefault
		undetermined int
		err          error
	)
	if all := src.CachedScanIncluding(inventory.Selected()); all != nil {
		users, preferred, undetermined = all.Scan.ClassUsage(inventory.Selected())
	} else if users, preferred, undetermined, err = inventory.ClassUsage(ctx, inventory.Evaluator); err != nil {
		return err
	}

	incomplete := undetermined > 0 || len(inventory.Notes()) > 0
	for i := range found {
		usage := &Usage{Workloads: append([]scan.ClassUser{}, users[found[i].Name]...), Incomplete: incomplete}
		slices.SortStableFunc(usage.Workloads, func(a, b scan.ClassUser) int {
			return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
		})
		for _, user := range usage.Workloads {
			usage.Pods += user.Pods
		}
		usage.PreferredDefault = preferred[found[i].Name]
		found[i].Usage = usage
	}
	return nil
}

// DescribeAll describes every class, sorted by name. s must keep complete AffinityClasses, Nodes and
// Namespaces (see state.Options.Whole).
func DescribeAll(s *state.State) []Class {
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
		c := describeClass(s, class, nodes, releases)
		c.Namespaces = namespacesByClass[class.Name]
		found = append(found, c)
	}
	return found
}

func describeClass(s *state.State, class *v1alpha1.AffinityClass, nodes []*corev1.Node, releases []*lineage.Object) Class {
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
	// Several classes can be marked as the default, but only the first, which is the newest, has an effect.
	c.Default = slices.Index(s.Policy().DefaultClasses(), class.Name) == 0

	c.NodeCounts = policycheck.CountNodes(s, class, compiled, nodes)
	if s.Unread("", state.Node) == nil {
		for _, node := range nodes {
			if compiled.Has(node) {
				c.Nodes = append(c.Nodes, node.Name)
			}
		}
		c.Unusable = unusableNodes(compiled, nodes)
	}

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

// describeForNamespace sets the NamespaceView of each class, and removes the releases of other namespaces.
func describeForNamespace(read *state.State, namespace *tenants.Namespace, found []Class) {
	nsPolicy := read.Policy().NamespacePolicy(namespace.Name)
	nodes := state.Objects[*corev1.Node](read, state.Node)
	reserved := source.ReservedForOthers(read, namespace.Name, nodes)
	access := tenants.NewClassAccess(read)
	isElsewhere := func(release string) bool { return !strings.HasPrefix(release, namespace.Name+"/") }
	for i := range found {
		c := &found[i]
		c.Here = &NamespaceView{Default: !namespace.PolicyUnknown() && nsPolicy.Default == c.Name, Free: freeCapacity(read, c, reserved)}
		c.Releases = slices.DeleteFunc(c.Releases, isElsewhere)
		c.DeliveredReleases = slices.DeleteFunc(c.DeliveredReleases, isElsewhere)

		switch {
		case namespace.PolicyUnknown():
			c.Here.Allowed = unknown
		case access.MayUse(namespace.Name, c.Name):
			c.Here.Allowed = "yes"
		default:
			c.Here.Allowed = "no"
		}
	}
}

// ClosedTo returns the names of the classes that a namespace is known to be unable to use.
func ClosedTo(read *state.State, namespace string) []string {
	if described := tenants.DescribeNamespace(read, namespace); described.PolicyUnknown() {
		return nil
	}
	access := tenants.NewClassAccess(read)
	mayUse := func(class string) bool { return access.MayUse(namespace, class) }
	return slices.DeleteFunc(slices.Clone(read.Policy().Names()), mayUse)
}
