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

// Owners are the built-in workloads that were listed at once: nearly every Pod has one,
// and a list of many costs as much as a read of one. Of each only what a walk reads is
// kept.
type Owners struct {
	known map[owner]*lineage.Object
	part  bool // not all were listed
}

type owner struct {
	schema.GroupKind
	namespace, name string
}

const mostOwners = 200_000 // kept, of some 400 bytes each; others are read as they come

var errEnough = errors.New("owner limit reached")

// ListOwners lists those of a namespace, or of all when it is empty. A kind that the user may
// not list is left out: its objects are read one by one, where that is allowed.
func ListOwners(ctx context.Context, c feed.Cluster, namespace string) (*Owners, error) {
	o := &Owners{known: map[owner]*lineage.Object{}}
	for _, of := range workload.Operators().Kinds() {
		o.mirrored(c.Mirror, of, namespace)
	}
	for _, each := range workload.BuiltIn() {
		of := each.GroupKind()
		if of.Kind == "ReplicationController" {
			continue // too rare to be worth a list
		}
		if o.mirrored(c.Mirror, of, namespace) {
			continue
		}
		err := c.Each(ctx, feed.Metadata(of.WithVersion("v1")), func(object client.Object) error { return o.keep(of, object) }, client.InNamespace(namespace))
		switch {
		case meta.IsNoMatchError(err):
		case errors.Is(err, errEnough):
			o.part = true
			return o, nil
		case apierrors.IsForbidden(err):
			o.part = true
		case err != nil:
			return nil, fmt.Errorf("list %s: %w", each.Plural, err)
		}
	}
	return o, nil
}

// mirrored takes those of a kind from a Mirror that reduces to Templates; false where it has none.
func (o *Owners) mirrored(mirror *feed.ObjectCache, of schema.GroupKind, namespace string) bool {
	all, followed := mirror.List(of, namespace)
	for _, held := range all {
		if t, ok := held.Reduced.(*Templates); ok {
			o.known[owner{of, t.Owner.Object.Namespace, t.Owner.Object.Name}] = t.Owner.Object
		}
	}
	return followed
}

func (o *Owners) keep(of schema.GroupKind, object client.Object) error {
	found, ok := object.(*metav1.PartialObjectMetadata)
	if !ok {
		return fmt.Errorf("list %ss: unexpected type %T", of.Kind, object)
	}
	if len(o.known) == mostOwners {
		return errEnough
	}
	kept := lineage.FromMeta(of, found)
	kept.Annotations, kept.Labels = nil, lineage.FluxLabels(found.Labels)
	o.known[owner{of, kept.Namespace, kept.Name}] = kept
	return nil
}

// alone says whether there may be one of the kind that nothing controls.
func (o *Owners) alone(kind schema.GroupKind) bool {
	if o == nil || o.part {
		return true
	}
	for of, object := range o.known {
		if of.GroupKind == kind && !slices.ContainsFunc(object.Owners, func(r metav1.OwnerReference) bool { return r.Controller != nil && *r.Controller }) {
			return true
		}
	}
	return false
}

// Owner gives the very object that a reference names; false for one that was not listed,
// or is another by its uid.
func (o *Owners) Owner(ref lineage.Ref) (*lineage.Object, bool) {
	found, ok := o.known[owner{ref.GroupKind, ref.Namespace, ref.Name}]
	return found, ok && ref.UID != "" && found.UID == ref.UID
}
