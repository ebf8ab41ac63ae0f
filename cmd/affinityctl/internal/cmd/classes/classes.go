package classes

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// This file runs "affinityctl classes", which lists the AffinityClasses.

// Options select how the classes are described.
type Options struct {
	// ForNamespace adds a NamespaceView for the source's namespace. It is ignored for files.
	ForNamespace bool
}

// Run lists the AffinityClasses with their nodes, releases and Tenants.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	var seen coverage
	read, err := seen.load(ctx, src, o)
	if err != nil {
		return nil, err
	}
	report := &Report{describeClasses(read), seen.notes, seen}
	if seen.namespace != "" {
		describeForNamespace(read, seen.namespace, report.Classes)
	}
	return report, nil
}

// DescribeOptions select one class.
type DescribeOptions struct {
	Options
	Name string // NAME or class/NAME
}

// Describe reports on one AffinityClass.
func Describe(ctx context.Context, src *source.Source, o DescribeOptions) (*Detail, error) {
	all, err := Run(ctx, src, o.Options)
	if err != nil {
		return nil, err
	}
	name := source.TrimKind(o.Name, "class", "affinityclass", "affinityclasses")
	at := slices.IndexFunc(all.Classes, func(c Class) bool { return c.Name == name })
	if at < 0 {
		return nil, fmt.Errorf("AffinityClass %q not found", name)
	}
	return &Detail{all.Classes[at], all.Notes, all.seen}, nil
}

func (s *coverage) load(ctx context.Context, src *source.Source, o Options) (*state.State, error) {
	options := state.Options{Extent: state.PoliciesOnly, Whole: []schema.GroupKind{state.AffinityClass, state.Node}}
	if len(src.Files) == 0 {
		options.Scope, options.Tenants = src.Rules.Scope, src.Rules.Tenants
		return s.loadCluster(ctx, src, o.ForNamespace, options)
	}
	tenants := src.Rules.Tenants.Kind().GroupKind()
	read, err := src.Load(ctx, options, state.AffinityClass, state.Node, state.HelmRelease, tenants)
	if err != nil {
		return nil, err
	}
	for _, each := range []struct {
		from, kind schema.GroupKind
		note       string
	}{
		{state.AffinityClass, state.AffinityClass, "the files have no AffinityClasses: classes cannot be listed"},
		{state.Node, state.Node, "the files have no Nodes: the nodes of each class are unknown"},
		{state.HelmRelease, state.HelmRelease, "the files have no HelmReleases: the releases of each class are unknown"},
		{tenants, state.Tenant, "the files have no Tenants: the Tenants of each class are unknown"},
	} {
		if errors.Is(source.UnreadError(read, each.from), state.ErrNotInFiles) {
			s.markUnread(each.kind, each.note)
		}
	}
	return read, nil
}

// loadCluster reads the whole cluster or, if forNamespace is set, the objects relevant to one
// namespace. AffinityClasses are required. Other forbidden kinds only add a note.
func (s *coverage) loadCluster(ctx context.Context, src *source.Source, forNamespace bool, options state.Options) (*state.State, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	kinds := []schema.GroupKind{state.AffinityClass, state.Node}
	if forNamespace {
		s.namespace = cluster.Namespace
		options.Whole, options.Extent, options.Tentative = append(options.Whole, state.Pod), state.TagsOnly, true
		kinds = append(kinds, state.Pod)
		if err := cluster.CheckNamespace(ctx); err != nil {
			return nil, err
		}
	}
	read := state.New(options)
	err = cluster.List(ctx, read, "", kinds...)
	if err == nil {
		err = cluster.LoadTenancy(ctx, read, s.namespace)
	}
	if err != nil {
		return nil, exit.Unavailable(err)
	}
	source.IgnoreUnserved(read, state.AffinityClass)
	for _, kind := range []schema.GroupKind{state.AffinityClass, state.Node, state.Pod, state.Namespace, state.HelmRelease, state.Tenant} {
		missing := read.Unread(s.namespace, kind)
		switch {
		case missing == nil:
			continue
		case kind == state.AffinityClass || !apierrors.IsForbidden(missing):
			return nil, exit.Unavailable(missing)
		}
		s.markUnread(missing.Kind, "some columns are unknown, because you lack permission: "+missing.Error())
	}
	if differs := source.RulesMismatch(read, ""); differs != nil {
		s.markUnread(state.Tenant, differs.Error())
	}
	return read, nil
}

// describeClasses describes every class, sorted by name. s must hold complete AffinityClasses, Nodes
// and Tenants.
func describeClasses(s *state.State) []Class {
	found, nodes, releases := []Class{}, state.Objects[*corev1.Node](s, state.Node), s.Releases().All()
	for _, class := range state.Objects[*v1alpha1.AffinityClass](s, state.AffinityClass) {
		found = append(found, describeClass(s, class, nodes, releases))
	}
	return found
}

func describeClass(s *state.State, class *v1alpha1.AffinityClass, nodes []*corev1.Node, releases []*lineage.Object) Class {
	c := Class{Name: class.Name, Description: class.Spec.Description, Selector: class.Spec.NodeSelector,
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

// describeForNamespace sets the NamespaceView of each class.
func describeForNamespace(read *state.State, namespace string, found []Class) {
	tenancy := read.Policy().Tenancy(namespace)
	tenancyUnread := read.Unread(namespace, state.Namespace, read.Options().Tenants.Kind().GroupKind()) != nil
	for i := range found {
		c := &found[i]
		c.Here = &NamespaceView{Allowed: unknown, Default: !tenancyUnread && tenancy.Default == c.Name, Free: freeCapacity(read, c.Nodes)}
		switch {
		case tenancyUnread:
		case tenancy.Allows(c.Name):
			c.Here.Allowed = "yes"
		default:
			c.Here.Allowed = "no"
		}
	}
}

// freeCapacity returns the unrequested CPU and memory of the named nodes that are not cordoned. It
// returns nil if nodes or Pods were not read.
func freeCapacity(read *state.State, nodes []string) map[string]string {
	if read.Unread("", state.Node, state.Pod) != nil {
		return nil
	}
	left := placement.Amounts{corev1.ResourceCPU: 0, corev1.ResourceMemory: 0}
	on := map[string]bool{}
	for _, name := range nodes {
		on[name] = true
	}
	add := func(amounts placement.Amounts, sign int64) {
		for name := range left {
			left[name] += sign * amounts[name]
		}
	}
	for _, node := range state.Objects[*corev1.Node](read, state.Node) {
		on[node.Name] = on[node.Name] && !node.Spec.Unschedulable
		if on[node.Name] {
			add(placement.Allocatable(node), 1)
		}
	}
	for _, pod := range state.Objects[*corev1.Pod](read, state.Pod) {
		if on[pod.Spec.NodeName] {
			add(placement.InUse(pod), -1)
		}
	}
	text := map[string]string{}
	for name, quantity := range left.List() {
		text[string(name)] = quantity.String()
	}
	return text
}
