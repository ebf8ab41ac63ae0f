package gitops

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/argocd"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/lineage"
)

// This file is the last step of Expand. The original input has an item for each object as it is written in its file.
// The clusters have the same objects as they are deployed, after kustomize and Helm. distribute replaces the former by
// the latter, and makes one check.Input for each cluster.

// distribute removes the items that the trees replace, and makes an input of each cluster. The input of the first
// cluster overwrites *e.in, and the others go to x.OtherClusters.
func (e *expander) distribute(x *Expansion, clusters []*cluster) error {
	in := e.in
	generated := e.findGenerated(x, clusters)
	e.removeReplacedItems(x)
	if err := in.RejectInvalid(); err != nil {
		return err
	}
	defineKinds(in.Kinds, clusters)

	// The remaining items are evaluated once, with the first cluster. For the others they are context.
	shared := in.AsContext()
	inputs := make([]check.Input, len(clusters))
	for i, c := range clusters {
		deployed, err := e.deployedItems(c, generated)
		if err != nil {
			return err
		}
		managed, err := e.managedNamespaces(x, c, namespacesIn(shared.Context, deployed))
		if err != nil {
			return err
		}

		if i == 0 {
			inputs[i] = *in
		} else {
			inputs[i] = shared
		}
		inputs[i].Items = slices.Concat(inputs[i].Items, deployed, managed)
		if err := inputs[i].RejectInvalid(); err != nil {
			return err
		}
	}
	shareClasses(inputs)

	if len(inputs) > 0 {
		*in = inputs[0]
		x.OtherClusters = inputs[1:]
	}
	return nil
}

// removeReplacedItems removes two groups of items:
//   - those that a cluster has in their deployed form;
//   - those of a file that nothing deploys, because a source's include, exclude or ignore rules leave it out. It
//     lists these files in x.Undeployed.
func (e *expander) removeReplacedItems(x *Expansion) {
	e.in.Items = slices.DeleteFunc(e.in.Items, func(item check.Item) bool {
		d := item.Document()
		isReplaced := IsDeployer(d) || x.usage.Used.Has(e.resolve(d.File))
		if isReplaced {
			return true
		}

		undeployed := x.usage.LeftOut.Has(e.resolve(d.File)) && !check.IsPolicy(d.Object.GroupKind) // policy objects still apply
		if undeployed && !slices.Contains(x.Undeployed, d.File) {
			x.Undeployed = append(x.Undeployed, d.File)
		}
		return undeployed
	})
}

// deployedItems returns an item for each distinct object of a cluster. generated holds the keys of the
// ApplicationSets whose Applications the user passed with -f.
func (e *expander) deployedItems(c *cluster, generated sets.Set[string]) ([]check.Item, error) {
	type identity struct{ file, application, kustomization, text string }
	seen := sets.New[identity]()

	var items []check.Item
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
		if o.followed { // the objects that it deploys are in the clusters too
			item.MarkRendered()
		} else {
			e.markApplicationSet(&item, generated)
		}
		items = append(items, item)
	}
	return items, nil
}

// namespacesIn returns the Namespaces by name. An item takes precedence over the context.
func namespacesIn(context []manifest.Document, items []check.Item) map[string]*lineage.Object {
	namespaces := map[string]*lineage.Object{}
	add := func(object *lineage.Object) {
		if object.GroupKind == state.Namespace {
			namespaces[object.Name] = object
		}
	}

	for i := range context {
		add(context[i].Object)
	}
	for i := range items {
		add(items[i].Document().Object)
	}
	return namespaces
}

// managedNamespaces returns the Namespaces of a cluster as they are after Argo CD has applied the
// managedNamespaceMetadata of each Application. It updates namespaces as it goes, and adds warnings to x.
func (e *expander) managedNamespaces(x *Expansion, c *cluster, namespaces map[string]*lineage.Object) ([]check.Item, error) {
	var items []check.Item
	for _, app := range c.applications {
		managed := check.ManagedNamespace(&app.Document)
		if managed == nil || managed.Name == "" {
			continue
		}
		if slices.ContainsFunc(app.documents, func(d manifest.Document) bool { return check.KeyOf(d.Object) == check.KeyOf(managed) }) {
			continue // the Application's own Namespace manifest takes precedence
		}
		if !app.createsNamespace {
			x.Warnings = append(x.Warnings, "Application "+app.Object.Name+": Argo CD applies managedNamespaceMetadata only with the sync option CreateNamespace=true; add it")
			continue
		}

		merged, err := argocd.MergeNamespace(namespaces[managed.Name], managed, &app.Document)
		if err != nil {
			return nil, err
		}
		namespaces[managed.Name] = merged.Object

		item, err := e.in.Kinds.ItemFrom(merged, check.Origin{Discovered: true})
		if err != nil {
			return nil, err
		}
		item.MarkDerived()
		items = append(items, item)
	}
	return items, nil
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
