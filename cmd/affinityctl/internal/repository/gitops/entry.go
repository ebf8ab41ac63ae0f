package gitops

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file lists the entries: the files and directories at which a deployment may start. A deployer is an object
// that deploys others: an Argo CD Application or ApplicationSet, or a Flux Kustomization.

// entryKind is the kind of an entry.
type entryKind int

const (
	deployerFile       entryKind = iota // a file with Applications, ApplicationSets or Flux Kustomizations
	namedKustomization                  // one that the user named
	foundKustomization                  // one that a directory walk found
	foundChart
)

// entry is a place at which a deployment may start.
type entry struct {
	kind      entryKind
	path      string        // the file or the directory, as it was given
	key       string        // the resolved path of the file, the kustomization file or the chart
	deployers []*check.Item // the objects of a deployerFile
}

// IsDeployer reports whether an object is a valid Application, ApplicationSet or Flux Kustomization.
func IsDeployer(d *manifest.Document) bool {
	switch d.Object.GroupKind {
	case check.ArgoApplication, check.ArgoApplicationSet, check.FluxKustomization:
		return d.JSON != nil // an invalid object has none
	}
	return false
}

// findEntries returns all entries. An entry that another one probably uses comes late, because it then needs no
// rendering of its own. The order only saves work.
func (e *expander) findEntries() (entries []*entry) {
	byFile := map[string]*entry{}
	for i := range e.in.Items {
		d := e.in.Items[i].Document()
		if !IsDeployer(d) {
			continue
		}
		key := e.resolve(d.File)
		if byFile[key] == nil {
			byFile[key] = &entry{kind: deployerFile, path: d.File, key: key}
			entries = append(entries, byFile[key])
		}
		byFile[key].deployers = append(byFile[key].deployers, new(e.in.Items[i]))
	}

	for _, dir := range e.NamedKustomizations {
		entries = append(entries, &entry{kind: namedKustomization, path: dir, key: kustomize.Resolve(cmp.Or(kustomize.FindFile(dir), dir))})
	}

	listed := sets.New[string]() // what the found kustomizations refer to, such as the base of an overlay
	for _, file := range e.Kustomizations {
		found := &entry{kind: foundKustomization, path: filepath.Dir(file), key: kustomize.Resolve(file)}
		entries = append(entries, found)
		listed.Insert(e.References(found.key)...)
	}

	for _, dir := range e.Charts {
		entries = append(entries, &entry{kind: foundChart, path: dir, key: kustomize.Resolve(dir)})
	}

	// Sort by rank and then by depth.
	const (
		rankDeployerFile = iota
		rankNamed
		rankFound
		rankListed
		rankChart
	)
	rank := func(n *entry) int {
		switch {
		case n.kind == namedKustomization: // even if it is listed
			return rankNamed
		case listed.Has(n.key):
			return rankListed
		case n.kind == deployerFile:
			return rankDeployerFile
		case n.kind == foundKustomization:
			return rankFound
		}
		return rankChart
	}
	slices.SortStableFunc(entries, func(a, b *entry) int { return cmp.Or(rank(a)-rank(b), depthOf(a.key)-depthOf(b.key)) })
	return entries
}

func depthOf(path string) int { return strings.Count(path, string(filepath.Separator)) }

// identify records in the checkout the repository and path of each deployer, before anything is rendered. The
// checkout infers from them which repository URL is the local one. If it learned them during rendering, the result
// would depend on the order of the entries.
func (e *expander) identify(entries []*entry) {
	for _, n := range entries {
		for _, item := range n.deployers {
			d := item.Document()
			if d.Object.GroupKind == check.ArgoApplication {
				e.Identify(d)
				continue
			}

			// Open is called only to record the repository. Every repository has the root path, so only another path
			// can identify one. An ApplicationSet has no spec.path, so it is skipped too.
			k, err := flux.Read(d)
			if err == nil && filepath.Join(".", k.Spec.Path) != "." {
				_, _ = k.Open(e.Checkout, e.lookups.near(n.key)) // rendering reports the error
			}
		}
	}
}

// source describes a kustomization or a chart for the report.
func (n *entry) source(err error) Source {
	if n.kind == foundChart {
		object := inventory.Object{APIVersion: "v2", Kind: check.ChartKind, Name: n.path} // v2 is the apiVersion of Helm 3 charts
		return Source{Object: object, File: filepath.Join(n.path, "Chart.yaml"), Err: err}
	}
	object := inventory.Object{APIVersion: types.KustomizationVersion, Kind: types.KustomizationKind, Name: n.path}
	return Source{Object: object, File: cmp.Or(kustomize.FindFile(n.path), n.path), Err: err}
}
