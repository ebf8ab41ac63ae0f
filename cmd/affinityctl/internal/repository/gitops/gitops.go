// Package gitops finds what a repository deploys, and to which clusters.
//
// A deployment starts at an entry: a file with Argo CD Applications or Flux Kustomizations, a
// kustomization, or a chart. Applications, ApplicationSets and Flux Kustomizations are called deployers. Rendering
// an entry and the deployers in it gives a tree of objects. An entry that another tree uses is dropped, so that each
// file is evaluated only as it is deployed. The trees are then merged into clusters. Start at Expand.
//
// A file that the kustomization of its directory does not list is skipped, unless it has a deployer or a Flux
// source. The other files that nothing deploys apply to every cluster of the repository. --exclude does not apply
// inside a source, except to the file of an Application, a Flux Kustomization or a HelmRelease.
package gitops

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/argocd"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// Options name the entries that are not among the items of the input.
type Options struct {
	argocd.Renderer
	NamedKustomizations []string            // directories that the user named
	Kustomizations      []string            // kustomization files that a walk found
	Charts              []string            // chart directories that a walk found
	Given               []manifest.Document // objects that take precedence in Flux's lookups
	Directories         files.DirectoryOptions
}

// Expansion is the result of Expand, apart from the changes to its input.
type Expansion struct {
	OtherClusters   []check.Input
	Sources         []Source
	Warnings, Notes []string
	// Undeployed are the files of the input that nothing deploys, and that the include, exclude or ignore rules of a
	// source leave out.
	Undeployed []string

	usage *checkout.Usage
}

// Source is the outcome of rendering an entry that is a kustomization or a chart.
type Source struct {
	Object inventory.Object
	File   string
	Err    error // what was not evaluated
}

// HasUsed reports whether a file or a chart is evaluated through something that deploys it.
func (x *Expansion) HasUsed(path string) bool { return x.usage.Used.Has(kustomize.Resolve(path)) }

// HasLeftOut reports whether the include, exclude or ignore rules of a source leave a file out.
func (x *Expansion) HasLeftOut(file string) bool { return x.usage.LeftOut.Has(kustomize.Resolve(file)) }

// expander holds the state of Expand.
type expander struct {
	Options
	in      *check.Input
	paths   map[string]string // the resolved path of each file of the items
	lookups *lookups
}

// maxPasses limits how often the trees are rendered. A pass is repeated if a Kustomization needed a
// source or a ConfigMap that the same pass deployed later, or if a chart may now render differently.
const maxPasses = 4

// Expand renders all entries. Their objects replace the items that were read from the same files. The
// objects of one cluster are added to in, and each other cluster gets an Input of its own.
func Expand(in *check.Input, o Options) (*Expansion, error) {
	e := &expander{Options: o, in: in, paths: map[string]string{}}
	entries := e.findEntries()
	e.lookups = newLookups(o.Given, in.Items, e.resolve)
	e.identify(entries)

	x := &Expansion{}
	var trees []*tree
	var clusters []*cluster
	for range maxPasses {
		x.usage = e.useChartsOfItems()
		var err error
		trees, err = e.renderEntries(entries, x.usage)
		if err != nil {
			return nil, err
		}

		for _, t := range trees {
			x.usage.Used.Insert(slices.Concat(t.entryFiles.UnsortedList(), t.deployed.Used.UnsortedList())...)
			x.usage.LeftOut.Insert(t.deployed.LeftOut.UnsortedList()...)
		}
		clusters = mergeTrees(trees)

		// There are three reasons to repeat the pass. Each call also resets its state for the next pass, so none may
		// be skipped.
		newObjects := e.lookups.update(trees, clusters, x.usage.Used) // a lookup would now find another object
		newAPIs := e.CustomAPIs.EndPass()                             // a CRD appeared after a chart had listed the available APIs
		ambiguousChart := e.EndPass()                                 // a local chart of the checkout turned out to match two repositories
		if !newObjects && !newAPIs && !ambiguousChart {
			break
		}
	}

	e.describe(x, trees)
	return x, e.distribute(x, clusters)
}

// resolve is kustomize.Resolve with a cache.
func (e *expander) resolve(file string) string {
	if _, known := e.paths[file]; !known {
		e.paths[file] = kustomize.Resolve(file)
	}
	return e.paths[file]
}

// renderEntries returns the trees of the entries that no other tree uses. It skips the entries in alreadyUsed.
//
// For example, the kustomization base is rendered, and then overlay, which lists base. The tree of overlay
// covers base, so the tree of base is dropped.
func (e *expander) renderEntries(entries []*entry, alreadyUsed *checkout.Usage) ([]*tree, error) {
	var trees []*tree
	tried := sets.New[*entry]()
	needsTree := func(n *entry) bool {
		if tried.Has(n) || alreadyUsed.Used.Has(n.key) {
			return false
		}
		return !slices.ContainsFunc(trees, func(t *tree) bool { return t.covers(n) })
	}

	for i := 0; i < len(entries); i++ {
		if !needsTree(entries[i]) {
			continue
		}
		tried.Insert(entries[i])
		rendered, err := e.render(entries[i])
		if err != nil {
			return nil, err
		}

		before := len(trees)
		trees = slices.DeleteFunc(trees, func(t *tree) bool { return rendered.covers(t.entry) })
		if len(trees) < before {
			i = -1 // start again, because an entry that only a dropped tree used needs a tree of its own
		}
		trees = append(trees, rendered)
	}
	return trees, nil
}

// useChartsOfItems starts a new record of used files in the checkout, adds the charts that the HelmReleases among
// the items deploy, and returns the record.
func (e *expander) useChartsOfItems() *checkout.Usage {
	e.Usage = checkout.NewUsage()
	for i := range e.in.Items {
		d := e.in.Items[i].Document()
		if d.Object.GroupKind == lineage.HelmRelease && d.JSON != nil { // an invalid object has no JSON
			e.useChart(d, e.lookups.near(e.resolve(d.File)))
		}
	}
	return e.Usage
}

// maxNames is the number of names in one note.
const maxNames = 5

// describe adds the results and the notes for the entries.
func (e *expander) describe(x *Expansion, trees []*tree) {
	undeployed := map[entryKind][]string{} // the entries that have objects, but no deployer
	missing := sets.New[string]()
	for _, t := range trees {
		missing.Insert(t.missingVariableSources...)
		if t.entry.kind != deployerFile && !t.notDeployable {
			x.Sources = append(x.Sources, t.entry.source(t.err))
		}
		hasObjects := len(t.parts) > 0
		if hasObjects && len(t.deployers) == 0 {
			undeployed[t.entry.kind] = append(undeployed[t.entry.kind], t.entry.path)
		}
	}

	note := func(text string, names []string) {
		if len(names) > 0 {
			x.Notes = append(x.Notes, text+": "+output.Some(names, maxNames))
		}
	}
	note("nothing in the input deploys these kustomizations, so they were built as they are", undeployed[foundKustomization])
	note("nothing in the input deploys these charts, so they were rendered with their default values", undeployed[foundChart])
	note("these sources of Flux variables are not in the input, and are assumed not to override other sources", sets.List(missing))
	note("these saved builds and Applications were used instead of running kustomize or argocd", sets.List(e.SavedOutput))

	if warning := e.Ambiguity(); warning != "" {
		x.Warnings = append(x.Warnings, warning)
	}
}
