package audit

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
)

// Owners holds workloads that were listed in advance. Nearly every Pod is owned by one, and one list
// request costs about as much as one get. Only the fields that the owner walk needs are kept.
type Owners struct {
	known   map[ownerKey]*lineage.Object
	partial bool // some owners were not listed
}

type ownerKey struct {
	schema.GroupKind
	namespace, name string
}

const maxOwners = 200_000 // about 400 bytes each; further owners are read on demand

var errOwnerLimit = errors.New("owner limit reached")

// ListOwners lists the workloads in a namespace, or in all namespaces if it is empty. It skips kinds
// that the user may not list; those owners are read one at a time later, if that is allowed.
func ListOwners(ctx context.Context, c feed.Cluster, namespace string) (*Owners, error) {
	o := &Owners{known: map[ownerKey]*lineage.Object{}}
	for _, of := range workload.Operators().Kinds() {
		o.addFromCache(c.Mirror, of, namespace)
	}
	for _, each := range workload.BuiltIn() {
		of := each.GroupKind()
		if of.Kind == "ReplicationController" {
			continue // too rare to be worth a list
		}
		if o.addFromCache(c.Mirror, of, namespace) {
			continue
		}
		err := c.Each(ctx, feed.Metadata(of.WithVersion("v1")), func(object client.Object) error { return o.addListed(of, object) }, client.InNamespace(namespace))
		switch {
		case meta.IsNoMatchError(err):
		case errors.Is(err, errOwnerLimit):
			o.partial = true
			return o, nil
		case apierrors.IsForbidden(err):
			o.partial = true
		case err != nil:
			return nil, fmt.Errorf("list %s: %w", each.Plural, err)
		}
	}
	return o, nil
}

// addFromCache adds the owners of one kind from an ObjectCache that stores them as Templates. It
// returns false if the cache does not watch the kind.
func (o *Owners) addFromCache(mirror *feed.ObjectCache, of schema.GroupKind, namespace string) bool {
	all, watched := mirror.List(of, namespace)
	for _, held := range all {
		if t, ok := held.Reduced.(*Templates); ok {
			o.known[ownerKey{of, t.Owner.Object.Namespace, t.Owner.Object.Name}] = t.Owner.Object
		}
	}
	return watched
}

func (o *Owners) addListed(of schema.GroupKind, object client.Object) error {
	found, ok := object.(*metav1.PartialObjectMetadata)
	if !ok {
		return fmt.Errorf("list %ss: unexpected type %T", of.Kind, object)
	}
	if len(o.known) == maxOwners {
		return errOwnerLimit
	}
	kept := lineage.FromMeta(of, found)
	kept.Annotations, kept.Labels = lineage.OwnerAnnotations(found.Annotations), lineage.OwnerLabels(found.Labels)
	o.known[ownerKey{of, kept.Namespace, kept.Name}] = kept
	return nil
}

// allControlledBy reports whether every object of a kind is known to have a controller of another.
func (o *Owners) allControlledBy(kind, controller schema.GroupKind) bool {
	if o == nil || o.partial {
		return false
	}
	controls := func(r metav1.OwnerReference) bool {
		return r.Controller != nil && *r.Controller && schema.FromAPIVersionAndKind(r.APIVersion, r.Kind).GroupKind() == controller
	}
	for of, object := range o.known {
		if of.GroupKind == kind && !slices.ContainsFunc(object.Owners, controls) {
			return false
		}
	}
	return true
}

// Owner returns the object that ref names. It returns false if the object was not listed or has a
// different UID.
func (o *Owners) Owner(ref lineage.Ref) (*lineage.Object, bool) {
	found, ok := o.known[ownerKey{ref.GroupKind, ref.Namespace, ref.Name}]
	return found, ok && ref.UID != "" && found.UID == ref.UID
}
