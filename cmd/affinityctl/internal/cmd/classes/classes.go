package classes

import (
	"cmp"
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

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
	in, err := load(ctx, src, o)
	if err != nil {
		return nil, nil, err
	}
	read, inventory, seen := in.state, in.inventory, in.coverage

	report := &Report{Classes: describe.Classes(read), Unread: seen.unreadKinds(), Notes: seen.notes, seen: seen}
	// There is no inventory of workloads if the user may not read them.
	if inventory != nil && !inventory.PodsUnread() {
		if report.usage, err = readUsage(ctx, src, inventory); err != nil {
			return nil, nil, exit.Unavailable(err)
		}
		addUsage(report.Classes, report.usage, len(inventory.Notes()) > 0)
	}
	if seen.namespace != "" {
		report.Namespace = new(describe.NewNamespace(read, seen.namespace))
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
	at := slices.IndexFunc(all.Classes, func(c describe.Class) bool { return c.Name == name })
	if at < 0 {
		return nil, source.NotFound("AffinityClass "+name, "AffinityClass %q not found%s", name, output.DidYouMeanClass(name, output.MapSlice(all.Classes, func(c describe.Class) string { return c.Name })))
	}
	detail := &Detail{
		Class: all.Classes[at], Occupancy: occupancyOf(read, &all.Classes[at]), UsableBy: namespacesThatMayUse(read, all, &all.Classes[at]),
		Unread: all.Unread, Notes: all.Notes, namespace: all.Namespace, seen: all.seen,
	}
	if all.usage != nil {
		detail.ByHand = all.usage.ByHand(name)
	}
	return detail, nil
}

// namespacesThatMayUse returns the value of Detail.UsableBy.
func namespacesThatMayUse(read *state.State, all *Report, class *describe.Class) []string {
	isComplete := all.Namespace == nil && !all.seen.unread[state.Namespace] && !all.seen.unread[state.Tenant]
	if !class.IsReserved() || !isComplete {
		return nil
	}

	names := []string{}
	access := describe.NewClassAccess(read)
	for _, namespace := range state.Objects[*corev1.Namespace](read, state.Namespace) {
		if access.MayUse(namespace.Name, class.Name) {
			names = append(names, namespace.Name)
		}
	}
	return names
}

func readUsage(ctx context.Context, src *source.Source, inventory *source.Inventory) (*scan.ClassUsage, error) {
	if all := src.CachedScanIncluding(inventory.Selected()); all != nil {
		return all.Scan.ClassUsage(inventory.Selected()), nil
	}
	return inventory.ClassUsage(ctx, inventory.Evaluator)
}

// addUsage sets the Usage of each class. hasGaps is true if some workloads could not be read.
func addUsage(found []describe.Class, all *scan.ClassUsage, hasGaps bool) {
	incomplete := all.Unknown > 0 || hasGaps
	for i := range found {
		name := found[i].Name
		usage := &describe.Usage{Workloads: sortUsers(all.Users[name]), Preferring: sortUsers(all.Preferring[name]), Incomplete: incomplete}
		for _, user := range usage.Workloads {
			usage.Pods += user.Pods
		}
		usage.PreferredDefault = all.Preferred[name]
		found[i].Usage = usage
	}
}

// sortUsers returns a sorted copy, which is never nil.
func sortUsers(users []scan.ClassUser) []scan.ClassUser {
	sorted := append([]scan.ClassUser{}, users...)
	slices.SortStableFunc(sorted, func(a, b scan.ClassUser) int {
		return cmp.Or(cmp.Compare(a.Object.Namespace, b.Object.Namespace), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	return sorted
}

// describeForNamespace sets the NamespaceView of each class, and removes the releases of other namespaces.
func describeForNamespace(read *state.State, namespace *describe.Namespace, found []describe.Class) {
	nsPolicy := read.Policy().NamespacePolicy(namespace.Name)
	nodes := state.Objects[*corev1.Node](read, state.Node)
	reserved := source.ReservedForOthers(read, namespace.Name, nodes)
	access := describe.NewClassAccess(read)
	isElsewhere := func(release string) bool { return !strings.HasPrefix(release, namespace.Name+"/") }
	for i := range found {
		c := &found[i]
		c.Here = &describe.NamespaceView{Default: !namespace.PolicyUnknown() && nsPolicy.Default == c.Name, Free: freeCapacity(read, c, reserved)}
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
