package gitops

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/lineage"
)

// This file merges trees into clusters. A tree holds the objects that one entry deploys, and an entry is a file or
// directory at which a deployment starts. An Application names its cluster, but most objects do not. So two trees are
// taken for parts of one cluster unless they define the same object differently. Start at mergeTrees.

// cluster holds the objects that are deployed to one cluster.
type cluster struct {
	destination  string // as an Application or a kubeConfig names it; empty for the default
	entries      []*entry
	objects      []*object
	applications []application // those that deploy to this cluster

	index       map[check.Key]*manifest.Document // for Flux's lookups
	definitions map[check.Key]string             // see definitionOf
}

// application is an Argo CD Application with the objects that it deploys.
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

// definitionOf returns the text by which two objects of the same name are compared. If the texts differ, the
// objects must be in different clusters. It returns false for an object that is not compared.
func definitionOf(o *object) (string, bool) {
	switch kind := o.Object.GroupKind; {
	case o.origin.Application != "": // the Application names its cluster
		return "", false
	case kind == state.Namespace: // compare only the labels and annotations of this project
		return fmt.Sprint(check.OwnMetadata(o.Object.Labels), check.OwnMetadata(o.Object.Annotations)), true
	case check.IsPolicy(kind), kind == check.FluxKustomization, kind == lineage.HelmRelease:
		return string(o.JSON), true
	}
	return "", false
}

// accepts reports whether another cluster could be a part of this one.
func (c *cluster) accepts(other *cluster) bool {
	for key, definition := range other.definitions {
		if own, defined := c.definitions[key]; defined && own != definition {
			return false
		}
	}
	return c.destination == other.destination
}

func (c *cluster) merge(other *cluster) {
	c.entries = append(c.entries, other.entries...)
	c.objects = append(c.objects, other.objects...)
	c.applications = append(c.applications, other.applications...)
	maps.Copy(c.index, other.index)
	maps.Copy(c.definitions, other.definitions)
}

// dir returns the directory of the cluster's first entry.
func (c *cluster) dir() string { return filepath.Dir(c.entries[0].key) }

// mergeTrees returns the clusters that the trees deploy to, those of the default destination first. A tree has one
// part for each destination. mergeTrees first merges the parts whose entries are in one directory into a group. It
// then adds each group to the nearest cluster that accepts it. Parts and groups have the type cluster too.
func mergeTrees(trees []*tree) []*cluster {
	var parts []*cluster
	for _, t := range trees {
		parts = append(parts, t.parts...)
	}

	inSameDirectory := func(a, b *cluster) bool { return a.dir() == b.dir() }
	inAnyDirectory := func(_, _ *cluster) bool { return true }
	groups := mergeNearest(parts, inSameDirectory)
	clusters := mergeNearest(groups, inAnyDirectory)

	slices.SortStableFunc(clusters, func(a, b *cluster) int { return strings.Compare(a.destination, b.destination) })
	return clusters
}

// mergeNearest adds each part to the earlier cluster that accepts it and is nearest in the directory tree, or
// starts a new cluster. For example, if prod/apps and staging/apps define one HelmRelease differently, they
// become two clusters, and prod/infra joins the first.
func mergeNearest(parts []*cluster, mayMerge func(a, b *cluster) bool) (merged []*cluster) {
	for _, part := range parts {
		var nearest *cluster
		for _, c := range merged {
			isNearer := nearest == nil || sharedDepth(c.dir(), part.dir()) > sharedDepth(nearest.dir(), part.dir())
			if isNearer && mayMerge(c, part) && c.accepts(part) {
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
	first := strings.Split(a, string(filepath.Separator))
	second := strings.Split(b, string(filepath.Separator))
	for depth < min(len(first), len(second)) && first[depth] == second[depth] {
		depth++
	}
	return depth
}
