package feed

import (
	"context"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// Path loads one namespace and its chain of Tenants into a State with GET requests, for users who
// may not list them cluster-wide. Objects that cannot be read are recorded as unread for that
// namespace. Path returns an error only if the namespace does not exist or ctx ends.
func (c Cluster) Path(ctx context.Context, into *state.State, namespace string) error {
	err := c.get(ctx, into, state.Lookup(state.Namespace), client.ObjectKey{Name: namespace})
	if apierrors.IsNotFound(err) {
		return err
	}
	into.SetUnread(state.Namespace, namespace, err)
	source := into.Options().Tenants
	entry := source.Kind()
	var failed error
	for _, key := range TenantsOf(namespace) {
		key.Name = source.Name(key.Name)
		err := c.get(ctx, into, entry, key)
		switch {
		case entry.Optional && meta.IsNoMatchError(err), Absent(err):
		case err != nil && failed == nil:
			failed = err
		}
	}
	into.SetUnread(entry.GroupKind(), namespace, failed)
	return ctx.Err()
}

func (c Cluster) get(ctx context.Context, into *state.State, entry *state.Kind, key client.ObjectKey) error {
	object := entry.New()
	if err := c.Reader.Get(ctx, key, object); err != nil {
		return fmt.Errorf("read %s %s: %w", entry.Kind, strings.TrimPrefix(key.String(), "/"), err)
	}
	return into.Set(entry.GroupKind(), object)
}

// TenantsOf returns the keys of the Tenants that govern a namespace, from the root down.
func TenantsOf(namespace string) []client.ObjectKey {
	var keys []client.ObjectKey
	parent := tenantv1.Root
	for _, governed := range tenantv1.Path(namespace) {
		name := tenantv1.RootName
		if governed != tenantv1.Root {
			name = governed[strings.LastIndexByte(governed, '-')+1:]
		}
		keys = append(keys, client.ObjectKey{Namespace: parent, Name: name})
		parent = governed
	}
	return keys
}

// Absent reports whether err means that an object does not exist. It returns false for a 404 caused
// by the kind not being served, which proves nothing about the object.
func Absent(err error) bool {
	return apierrors.IsNotFound(err) && !apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse)
}
