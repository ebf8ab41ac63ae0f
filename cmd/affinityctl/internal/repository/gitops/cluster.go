package gitops

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/argocd"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/lineage"
)

// This file merges trees into clusters. An Application names its cluster, but nothing else does. So two
// trees are taken for parts of one cluster unless they define the same object differently.

// cluster holds the objects that are deployed to one cluster.
type cluster struct {
	destination  string // as an Application or a kubeConfig names it; empty for the default
	entries      []*entry
	objects      []*object
	applications []application // those that deploy to this cluster

	index       map[check.Key]*manifest.Document // for Flux's lookups
	definitions map[check.Key]string             // see definitionOf
}

type application struct {
	*object
	documents []manifest.Document
}

func newCluster(destination string, entries ...*entry) *cluster {
	return &cluster{destination: destination, entries: entries, index: map[check.Key]*manifest.Document{}, definitions: map[check.Key]string{}}
}

func (c *cluster) add(o *object) {
	c.objects = append(c.objects, o)
	for _, key := range flux.KeysOf(&o.Document) {
		c.index[key] = &o.Document
	}
	if definition, matters := definitionOf(o); matters {
		c.definitions[check.KeyOf(o.Object)] = definition
	}
}

// definitionOf returns what tells an object from one of the same name in another cluster.
func definitionOf(o *object) (string, bool) {
	switch kind := o.Object.GroupKind; {
	case o.origin.Application != "":
		return "", false
	case kind == state.Namespace:
		return fmt.Sprint(check.OwnMetadata(o.Object.Labels), check.OwnMetadata(o.Object.Annotations)), true
	case check.IsPolicy(kind), kind == check.FluxKustomization, kind == lineage.HelmRelease:
		return string(o.JSON), true
	}
	return "", false
}

func (c *cluster) accepts(other *cluster) bool {
	for key, definition := range other.definitions {
		if own, defined := c.definitions[key]; defined && own != definition {
			return false
		}
	}
	return c.destination == other.destination
}

func (c *cluster) merge(other *cluster) {
	c.entries, c.objects = append(c.entries, other.entries...), append(c.objects, other.objects...)
	c.applications = append(c.applications, other.applications...)
	maps.Copy(c.index, other.index)
	maps.Copy(c.definitions, other.definitions)
}

// dir returns the directory of the cluster's first entry.
func (c *cluster) dir() string { return filepath.Dir(c.entries[0].key) }

// mergeTrees first merges the trees whose entries are in one directory. It then adds each group to the
// nearest cluster that accepts it. The clusters of the default destination come first.
func mergeTrees(trees []*tree) []*cluster {
	var parts []*cluster
	for _, t := range trees {
		parts = append(parts, t.parts...)
	}
	inSameDirectory := func(a, b *cluster) bool { return a.dir() == b.dir() }
	clusters := mergeNearest(mergeNearest(parts, inSameDirectory), func(_, _ *cluster) bool { return true })
	slices.SortStableFunc(clusters, func(a, b *cluster) int { return strings.Compare(a.destination, b.destination) })
	return clusters
}

func mergeNearest(parts []*cluster, may func(a, b *cluster) bool) (merged []*cluster) {
	for _, part := range parts {
		var nearest *cluster
		for _, c := range merged {
			isNearer := nearest == nil || sharedDepth(c.dir(), part.dir()) > sharedDepth(nearest.dir(), part.dir())
			if isNearer && may(c, part) && c.accepts(part) {
				nearest = c
			}
		}
		if nearest == nil {
			nearest = newCluster(part.destination)
			merged = append(merged, nearest)
		}
		nearest.merge(part)
	}
	return merged
}

// sharedDepth returns the number of leading elements that two paths have in common.
func sharedDepth(a, b string) (depth int) {
	first, second := strings.Split(a, string(filepath.Separator)), strings.Split(b, string(filepath.Separator))
	for depth < min(len(first), len(second)) && first[depth] == second[depth] {
		depth++
	}
	return depth
}

// defineKinds adds the kinds of the deployed CustomResourceDefinitions.
func defineKinds(kinds *check.Kinds, clusters []*cluster) {
	seen := sets.New[string]()
	for _, c := range clusters {
		for _, o := range c.objects {
			if o.Object.Kind == "CustomResourceDefinition" && !seen.Has(o.Object.Name) {
				seen.Insert(o.Object.Name)
				_ = kinds.Define([]manifest.Document{o.Document}) // the kind of an invalid definition stays unknown
			}
		}
	}
}

// itemsOf returns the objects of a cluster, followed by the Namespaces that Applications manage in it.
// context holds the objects that all clusters share.
func (e *expander) itemsOf(x *Expansion, c *cluster, context []manifest.Document, generated sets.Set[string]) (items []check.Item, err error) {
	namespaces := map[string]*lineage.Object{}
	for i := range context {
		if d := &context[i]; d.Object.GroupKind == state.Namespace {
			namespaces[d.Object.Name] = d.Object
		}
	}
	type identity struct{ file, application, kustomization, text string }
	seen := sets.New[identity]()
	for _, o := range c.objects {
		id := identity{o.File, o.origin.Application, o.origin.Kustomization, o.Object.Namespace + string(o.JSON)}
		if seen.Has(id) {
			continue
		}
		seen.Insert(id)
		d := o.Document
		d.Object = new(*d.Object) // admission changes it, and other clusters may share the build
		item, err := e.in.Kinds.ItemFrom(&d, o.origin)
		if err != nil {
			return nil, err
		}
		item.Omit(o.err)
		if o.followed {
			item.MarkRendered()
		} else {
			e.markApplicationSet(&item, generated)
		}
		if d.Object.GroupKind == state.Namespace {
			namespaces[d.Object.Name] = d.Object
		}
		items = append(items, item)
	}
	for _, a := range c.applications {
		managed := check.ManagedNamespace(&a.Document)
		if managed == nil || managed.Name == "" {
			continue
		}
		if slices.ContainsFunc(a.documents, func(d manifest.Document) bool { return check.KeyOf(d.Object) == check.KeyOf(managed) }) {
			continue // the Application's own Namespace manifest takes precedence
		}
		if !a.createsNamespace {
			x.Warnings = append(x.Warnings, "Application "+a.Object.Name+": Argo CD applies managedNamespaceMetadata only with the sync option CreateNamespace=true; add it")
			continue
		}
		d, err := argocd.MergeNamespace(namespaces[managed.Name], managed, &a.Document)
		if err != nil {
			return nil, err
		}
		item, err := e.in.Kinds.ItemFrom(d, check.Origin{Discovered: true})
		if err != nil {
			return nil, err
		}
		item.MarkDerived()
		namespaces[managed.Name], items = d.Object, append(items, item)
	}
	return items, nil
}

// shareClasses gives each cluster the AffinityClasses that only other clusters define, because a
// repository may deploy its classes to just one of them.
func shareClasses(inputs []check.Input) {
	var classes []manifest.Document
	defined := make([]sets.Set[string], len(inputs))
	for i := range inputs {
		defined[i] = sets.New[string]()
		for _, d := range inputs[i].AsContext().Context {
			if d.Object.GroupKind == state.AffinityClass {
				defined[i].Insert(d.Object.Name)
				classes = append(classes, d)
			}
		}
	}
	for i := range inputs {
		for _, d := range classes {
			if !defined[i].Has(d.Object.Name) {
				defined[i].Insert(d.Object.Name)
				inputs[i].Context = append(slices.Clone(inputs[i].Context), d)
			}
		}
	}
}
