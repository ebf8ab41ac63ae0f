package feed

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// Cluster is a cluster that is read with somebody's own rights. It never writes.
type Cluster struct {
	Reader client.Reader
	Mapper meta.RESTMapper
	// Mirror, where there is one, has the kinds that it follows.
	Mirror *ObjectCache
}

// Page is how many objects one call lists.
const Page = 500

// List reads kinds, of one namespace or with "" of all, into a State. What cannot be read
// is recorded there as unread, with the reason; a kind that a cluster may do without and
// that this one does not serve has no objects. The error is that of ctx.
func (c Cluster) List(ctx context.Context, into *state.State, namespace string, kinds ...schema.GroupKind) error {
	for _, kind := range kinds {
		entry := state.Lookup(kind)
		if entry == nil {
			continue
		}
		in := namespace
		if entry.Cluster {
			in = ""
		}
		if held, followed := c.Mirror.List(kind, in); followed {
			into.SetUnread(kind, in, wrapListError(entry.Resource, Set(into, held)))
		} else {
			into.SetUnread(kind, in, c.list(withReleaseShape(ctx, into, kind), entry, in, func(object client.Object) error { return into.Set(kind, object) }))
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// withReleaseShape has no more decoded of releases than a State reads, and what they take values from: a tenant
// can fill each with what takes sixty times its text.
func withReleaseShape(ctx context.Context, into *state.State, kind schema.GroupKind) context.Context {
	if kind != state.HelmRelease || slices.Contains(into.Options().Whole, kind) {
		return ctx
	}
	shape := state.ReleaseShape()
	shape["spec"]["valuesFrom"][bounded.First].With("name", "valuesKey", "optional")
	return withListShape(ctx, shape)
}

func (c Cluster) list(ctx context.Context, entry *state.Kind, namespace string, each func(client.Object) error) error {
	options := []client.ListOption{client.InNamespace(namespace)}
	if entry.Fields != "" {
		selected, err := fields.ParseSelector(entry.Fields)
		if err != nil {
			return err
		}
		options = append(options, client.MatchingFieldsSelector{Selector: selected})
	}
	list, err := c.emptyList(entry)
	if err == nil {
		err = c.Each(ctx, list, func(object client.Object) error { state.ClampQuantities(object); return each(object) }, options...)
	}
	if entry.Optional && meta.IsNoMatchError(err) {
		if err = cmp.Or(checkMapping(c.Mapper, entry), err); meta.IsNoMatchError(err) {
			return nil
		}
	}
	return wrapListError(entry.Resource, err)
}

// checkMapping says why a kind cannot be asked for. That there is no such kind is believed at the second
// time: at the first a mapper reads all groups at once, and takes one whose API server is away for none.
func checkMapping(mapper meta.RESTMapper, entry *state.Kind) error {
	_, err := mapper.RESTMapping(entry.GroupKind(), entry.Version)
	if meta.IsNoMatchError(err) {
		_, err = mapper.RESTMapping(entry.GroupKind(), entry.Version)
	}
	return err
}

// wrapListError says what could not be listed. A server without a kind that every cluster has is
// none.
func wrapListError(resource string, err error) error {
	switch {
	case err == nil:
		return nil
	case meta.IsNoMatchError(err):
		return &notServedError{resource, err}
	default:
		return fmt.Errorf("list %s: %w", resource, err)
	}
}

// notServedError says in people's words that the API server has no such kind.
type notServedError struct {
	resource string
	err      error
}

func (u *notServedError) Error() string {
	return fmt.Sprintf("list %s: the server has no such resource; is it the API server of a cluster?", u.resource)
}

func (u *notServedError) Unwrap() error { return u.err }

// emptyList is a list of the kind, in the version that the cluster prefers where that
// counts: of objects with a type, where the client knows one.
func (c Cluster) emptyList(entry *state.Kind) (client.ObjectList, error) {
	kind := entry.GroupVersionKind
	if entry.Preferred {
		served, err := c.Mapper.RESTMapping(kind.GroupKind())
		if err != nil {
			return nil, err
		}
		kind = served.GroupVersionKind
	}
	if _, untyped := entry.New().(*unstructured.Unstructured); !untyped {
		if list, ok := state.NewList(kind); ok {
			return list, nil
		}
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	return list, nil
}

// Each reads a list page by page and visits its objects. Every page is decoded into a
// copy of the empty list: what a page leaves out must not be taken from the one before.
func (c Cluster) Each(ctx context.Context, empty client.ObjectList, each func(client.Object) error, options ...client.ListOption) error {
	for next, first := "", true; first || next != ""; first = false {
		list, ok := empty.DeepCopyObject().(client.ObjectList)
		if !ok {
			return fmt.Errorf("%T is no list", empty)
		}
		if err := c.Reader.List(ctx, list, append([]client.ListOption{client.Limit(Page), client.Continue(next)}, options...)...); err != nil {
			return err
		}
		if err := visitItems(list, each); err != nil {
			return err
		}
		next = list.GetContinue()
	}
	return nil
}

func visitItems(list client.ObjectList, each func(client.Object) error) error {
	return meta.EachListItem(list, func(item runtime.Object) error {
		object, ok := item.(client.Object)
		if !ok {
			return fmt.Errorf("%T is no object", item)
		}
		return each(object)
	})
}

// Metadata is an empty list of a kind, of which the metadata alone is read.
func Metadata(kind schema.GroupVersionKind) client.ObjectList {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	return list
}
