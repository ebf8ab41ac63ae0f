package state

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/lineage"
)

// Releases is an index of HelmReleases by name, namespace and parent. The objects that it returns
// are shared and must not be modified. It is safe for concurrent use.
type Releases struct {
	mu          sync.RWMutex
	byName      releaseSet
	byNamespace map[string]releaseSet
	deploying   map[string]releaseSet               // by each namespace that the release deploys into
	children    map[types.NamespacedName]releaseSet // by the release that their Flux labels name
}

// releaseSet holds releases by namespace and name.
type releaseSet map[types.NamespacedName]*lineage.Object

func newReleases() *Releases {
	return &Releases{
		byName:      releaseSet{},
		byNamespace: map[string]releaseSet{},
		deploying:   map[string]releaseSet{},
		children:    map[types.NamespacedName]releaseSet{},
	}
}

// Release returns the release with the given namespace and name.
func (r *Releases) Release(namespace, name string) (*lineage.Object, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	release, ok := r.byName[types.NamespacedName{Namespace: namespace, Name: name}]
	return release, ok
}

// Releases returns the releases in the given namespaces. Those of each namespace are sorted by
// name.
func (r *Releases) Releases(namespaces []string) []*lineage.Object {
	r.mu.RLock()
	defer r.mu.RUnlock()
	var found []*lineage.Object
	for _, namespace := range namespaces {
		found = append(found, sortedReleases(r.byNamespace[namespace])...)
	}
	return found
}

// Deploying returns the releases that may deploy into a namespace (see lineage.Object.DeploysInto),
// sorted by namespace and name.
func (r *Releases) Deploying(namespace string) []*lineage.Object {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return sortedReleases(r.deploying[namespace])
}

// All returns all releases, sorted by namespace and name.
func (r *Releases) All() []*lineage.Object {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return sortedReleases(r.byName)
}

// Children returns the releases whose Flux labels name the given release, sorted by namespace and
// name. Anyone can write those labels, so the caller must check that the parent exists and may
// deploy into the child's namespace.
func (r *Releases) Children(namespace, name string) []*lineage.Object {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return sortedReleases(r.children[types.NamespacedName{Namespace: namespace, Name: name}])
}

// Parents returns the sorted names that appear in the Flux labels of releases. The named releases
// need not exist.
func (r *Releases) Parents() []types.NamespacedName {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.SortedFunc(maps.Keys(r.children), compareNames)
}

// set stores a release and returns the previous version, or nil.
func (r *Releases) set(release *lineage.Object) (before *lineage.Object) {
	r.mu.Lock()
	defer r.mu.Unlock()

	name := release.NamespacedName()
	before = r.byName[name]
	r.byName[name] = release
	addToIndex(r.byNamespace, name.Namespace, name, release)

	// The target namespace and the parent may have changed, so remove the entries of the previous version first.
	r.unindex(before)
	for _, namespace := range deployNamespaces(release) {
		addToIndex(r.deploying, namespace, name, release)
	}
	if parent, ok := lineage.FluxRelease(release); ok {
		addToIndex(r.children, parent, name, release)
	}
	return before
}

// remove deletes a release and returns it, or nil if it was not stored.
func (r *Releases) remove(name types.NamespacedName) (before *lineage.Object) {
	r.mu.Lock()
	defer r.mu.Unlock()

	before = r.byName[name]
	if before == nil {
		return nil
	}

	delete(r.byName, name)
	removeFromIndex(r.byNamespace, name.Namespace, name)
	r.unindex(before)
	return before
}

// deployNamespaces returns the namespaces that a release may deploy into.
func deployNamespaces(release *lineage.Object) []string {
	if release == nil || release.Release == nil {
		return nil
	}
	return slices.DeleteFunc([]string{release.Namespace, release.Release.TargetNamespace},
		func(namespace string) bool { return !release.DeploysInto(namespace) })
}

// unindex removes a release, which may be nil, from the deploying and children indexes.
func (r *Releases) unindex(release *lineage.Object) {
	for _, namespace := range deployNamespaces(release) {
		removeFromIndex(r.deploying, namespace, release.NamespacedName())
	}
	if parent, ok := lineage.FluxRelease(release); ok {
		removeFromIndex(r.children, parent, release.NamespacedName())
	}
}

func addToIndex[K comparable](index map[K]releaseSet, key K, name types.NamespacedName, release *lineage.Object) {
	if index[key] == nil {
		index[key] = releaseSet{}
	}
	index[key][name] = release
}

func removeFromIndex[K comparable](index map[K]releaseSet, key K, name types.NamespacedName) {
	delete(index[key], name)
	if len(index[key]) == 0 {
		delete(index, key)
	}
}

func compareNames(a, b types.NamespacedName) int {
	if a.Namespace != b.Namespace {
		return strings.Compare(a.Namespace, b.Namespace)
	}
	return strings.Compare(a.Name, b.Name)
}

func sortedReleases(releases releaseSet) []*lineage.Object {
	return slices.SortedFunc(maps.Values(releases), func(a, b *lineage.Object) int { return compareNames(a.NamespacedName(), b.NamespacedName()) })
}
