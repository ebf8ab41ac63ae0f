package manifest

import (
	"context"
	"errors"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

// This file looks up the owners of an object among manifests read from files, instead of in a
// cluster.

// Index is a lineage.Getter over documents.
//
// A missing object is lineage.ErrNotFound only if the documents include others of its kind.
// Otherwise it is ErrNoneOfKind, because a snapshot of Pods says nothing about their ReplicaSets.
//
// Files do not say which kinds are namespaced. A reference is looked up in the child's namespace
// first. Unless the kind is known to be namespaced, it is then looked up among the objects that
// have no namespace in their file.
type Index struct {
	objects  map[objectKey][]*lineage.Object
	kinds    map[schema.GroupKind]bool
	releases map[string][]*lineage.Object // by namespace
}

// ErrNoneOfKind means that the files contain no object of a kind, so the kind may have been left
// out of them.
var ErrNoneOfKind = errors.New("the files have no object of this kind")

type objectKey struct {
	schema.GroupKind
	namespace, name string
}

var _ lineage.Getter = (*Index)(nil)

// NewIndex indexes the documents of any number of files.
func NewIndex(documents ...Document) *Index {
	x := &Index{
		objects:  map[objectKey][]*lineage.Object{},
		kinds:    map[schema.GroupKind]bool{},
		releases: map[string][]*lineage.Object{},
	}
	for i := range documents {
		object := documents[i].Object
		x.add(object)

		// An object that got the default namespace may in fact be cluster-scoped, so index it both ways.
		if documents[i].Defaulted && !isKnownNamespaced(object.GroupKind) {
			clusterScoped := *object
			clusterScoped.Namespace = ""
			x.add(&clusterScoped)
		}
	}
	return x
}

func (x *Index) add(object *lineage.Object) {
	k := objectKey{object.GroupKind, object.Namespace, object.Name}
	x.objects[k] = append(x.objects[k], object)
	x.kinds[object.GroupKind] = true
	if object.GroupKind == lineage.HelmRelease {
		x.releases[object.Namespace] = append(x.releases[object.Namespace], object)
	}
}

// Get returns the referenced object. If several have the same name, it returns the one with the
// requested UID, or else the last, as if the files had been applied in order.
func (x *Index) Get(_ context.Context, ref lineage.Ref) (*lineage.Object, error) {
	// A reference to an Application resolves to the HelmRelease that belongs to it. Any other is looked up by name.
	var found []*lineage.Object
	refersToApplication := ref.Application != (lineage.Application{})
	if refersToApplication {
		if release := ref.Application.Release(x.releases[ref.Namespace]); release != nil {
			return release, nil
		}
	} else {
		found = x.objects[objectKey{ref.GroupKind, ref.Namespace, ref.Name}]
	}

	// The object may be cluster-scoped.
	if len(found) == 0 && !isKnownNamespaced(ref.GroupKind) {
		found = x.objects[objectKey{ref.GroupKind, "", ref.Name}]
	}

	switch {
	case len(found) == 0 && !x.kinds[ref.GroupKind]:
		return nil, fmt.Errorf("read owner %s: %w", ref, ErrNoneOfKind)
	case len(found) == 0:
		return nil, fmt.Errorf("read owner %s from files: %w", ref, lineage.ErrNotFound)
	}

	for _, object := range found {
		if ref.UID != "" && object.UID == ref.UID {
			return object, nil
		}
	}
	return found[len(found)-1], nil
}

// isKnownNamespaced reports whether a kind is certainly namespaced. It knows the core, workload and
// Flux groups.
func isKnownNamespaced(kind schema.GroupKind) bool {
	switch kind.Group {
	case "apps", "batch", lineage.HelmRelease.Group:
		return true
	case "":
		return !isKnownClusterScoped(kind)
	}
	return false
}

// isKnownClusterScoped reports whether a kind must not get a default namespace. It knows only the
// kinds that commonly share a file with workloads.
func isKnownClusterScoped(kind schema.GroupKind) bool {
	switch kind.Group {
	case "":
		switch kind.Kind {
		case "Namespace", "Node", "PersistentVolume":
			return true
		}
	case "apiextensions.k8s.io", "admissionregistration.k8s.io", "scheduling.k8s.io":
		return true
	case "storage.k8s.io":
		return kind.Kind == "StorageClass"
	case "rbac.authorization.k8s.io":
		return kind.Kind == "ClusterRole" || kind.Kind == "ClusterRoleBinding"
	case "cozystack.io":
		return kind.Kind == "AffinityClass" || kind.Kind == "AffinityExemption"
	}
	return false
}
