package gitops

import (
	"bytes"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
)

// This file finds the sources, ConfigMaps and Secrets that a Flux Kustomization refers to. The Kustomization is in a
// tree, which holds the objects that one file or directory deploys. The wanted object may be in another tree of the
// same cluster, which is known only after all trees are rendered. Expand therefore renders them in passes, and repeats
// while update reports that a lookup has a new result.

// lookups searches these places, in order:
//
//  1. The objects that the user gave.
//  2. The Kustomization's own tree.
//  3. The cluster into which the previous pass merged that tree.
//  4. The files that nothing deploys.
type lookups struct {
	given    flux.Lookup
	files    map[check.Key][]locatedDocument
	clusters []*cluster       // of the previous pass
	used     sets.Set[string] // the files that the previous pass used
}

type locatedDocument struct {
	manifest.Document
	path string // resolved
}

func newLookups(given []manifest.Document, items []check.Item, resolve func(string) string) *lookups {
	l := &lookups{given: flux.LookupIn(given), files: map[check.Key][]locatedDocument{}}
	for i := range items {
		d := items[i].Document()
		for _, key := range flux.KeysOf(d) {
			l.files[key] = append(l.files[key], locatedDocument{*d, resolve(d.File)})
		}
	}
	return l
}

// near returns a Lookup for an object in a file that is not in a tree.
func (l *lookups) near(path string) flux.Lookup {
	return func(key check.Key) *manifest.Document {
		if d := l.given(key); d != nil {
			return d
		}
		return l.nearestFile(key, path)
	}
}

// in returns a Lookup for an object of a tree. It records the first result for each key in t.asked, which update
// compares with the result after the pass.
func (l *lookups) in(t *tree, destination string) flux.Lookup {
	return func(key check.Key) *manifest.Document {
		d := l.find(t, destination, key)
		if _, asked := t.asked[lookupKey{destination, key}]; !asked {
			t.asked[lookupKey{destination, key}] = d
		}
		return d
	}
}

type lookupKey struct {
	destination string
	check.Key
}

// find searches the four places that the comment on lookups lists. destination names the cluster that the object must
// be in, where "" is the default cluster.
func (l *lookups) find(t *tree, destination string, key check.Key) *manifest.Document {
	// 1. Search the objects that the user gave.
	if d := l.given(key); d != nil {
		return d
	}

	// 2. Search the tree, which has one part for each cluster that it deploys to.
	for _, part := range t.parts {
		d := part.index[key]
		if d != nil && part.destination == destination {
			return d
		}
	}

	// 3. Search the cluster into which the previous pass merged the tree. A cluster identifies each of its trees by
	// the entry, which is the file or directory that the tree was rendered from.
	for _, c := range l.clusters {
		d := c.index[key]
		if d != nil && c.destination == destination && slices.Contains(c.entries, t.entry) {
			return d
		}
	}

	// 4. Search the files that nothing deploys.
	entryPath := t.entry.key
	return l.nearestFile(key, entryPath)
}

// nearestFile returns the object from the file whose path shares the most leading elements with path. It returns
// nil if there is none, or if different objects are equally near.
func (l *lookups) nearestFile(key check.Key, path string) *manifest.Document {
	var nearest *manifest.Document
	bestDepth := -1 // below any real depth, so the first candidate sets nearest
	ambiguous := false
	for i := range l.files[key] {
		candidate := &l.files[key][i]
		if l.used.Has(candidate.path) {
			continue // it belongs to the clusters that deploy it
		}

		depth := sharedDepth(candidate.path, path)
		switch {
		case depth > bestDepth:
			nearest = &candidate.Document
			bestDepth = depth
			ambiguous = false
		case depth == bestDepth && !bytes.Equal(nearest.JSON, candidate.JSON):
			ambiguous = true
		}
	}

	if ambiguous {
		return nil
	}
	return nearest
}

// update records the outcome of a pass, and reports whether one of its lookups now has another result.
func (l *lookups) update(trees []*tree, clusters []*cluster, used sets.Set[string]) (changed bool) {
	l.clusters = clusters
	l.used = used

	for _, t := range trees {
		for key, before := range t.asked {
			if !isSameResult(before, l.find(t, key.destination, key.Key)) {
				return true
			}
		}
	}
	return false
}

func isSameResult(a, b *manifest.Document) bool {
	if a == nil || b == nil {
		return a == b
	}
	return bytes.Equal(a.JSON, b.JSON)
}
