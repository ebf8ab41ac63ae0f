package feed

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// LoadNamespace loads one namespace, its chain of Tenants and their Namespaces into a State with GET requests,
// for users who may not list them cluster-wide.
//
// A failed read is recorded in the State, which marks the kind as unread for that namespace. A failed read of an
// ancestor's Namespace is recorded under the Tenant kind. LoadNamespace itself returns an error only if the namespace
// does not exist or ctx ends.
func (c Cluster) LoadNamespace(ctx context.Context, into *state.State, namespace string) error {
	err := c.get(ctx, into, state.Lookup(state.Namespace), client.ObjectKey{Name: namespace})
	if apierrors.IsNotFound(err) {
		return err
	}
	into.RecordRead(state.Namespace, namespace, err)

	tenantsErr := c.getTenants(ctx, into, namespace)
	if _, isTenant := into.Policy().TenantOf(namespace); isTenant && tenantsErr == nil {
		tenantsErr = c.getAncestors(ctx, into, namespace)
	}
	into.RecordRead(into.Options().Tenants.Kind().GroupKind(), namespace, tenantsErr)
	return ctx.Err()
}

// getTenants loads the Tenants that govern a namespace. It tries all of them, and returns the first error.
// A Tenant that does not exist is not an error.
func (c Cluster) getTenants(ctx context.Context, into *state.State, namespace string) error {
	source := into.Options().Tenants
	entry := source.Kind()

	var firstErr error
	for _, key := range TenantsOf(namespace) {
		key.Name = source.Name(key.Name)
		err := c.get(ctx, into, entry, key)
		notServed := entry.Optional && meta.IsNoMatchError(err)
		if notServed || IsAbsent(err) {
			continue
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return firstErr
}

// getAncestors loads the Namespaces above a tenant namespace, unless the State has them. Their
// annotations restrict it as their Tenants do.
func (c Cluster) getAncestors(ctx context.Context, into *state.State, namespace string) error {
	for _, above := range ancestorsOf(namespace) {
		key := client.ObjectKey{Name: above}
		if _, loaded := state.Object[*corev1.Namespace](into, state.Namespace, key); loaded {
			continue
		}
		err := c.get(ctx, into, state.Lookup(state.Namespace), key)
		if err != nil && !IsAbsent(err) {
			return err
		}
	}
	return nil
}

// ancestorsOf returns the namespaces above a tenant namespace, from the root down.
func ancestorsOf(namespace string) []string {
	path := tenantv1.Path(namespace)
	return path[:max(0, len(path)-1)]
}

// get reads one object and stores it in the State.
func (c Cluster) get(ctx context.Context, into *state.State, entry *state.Kind, key client.ObjectKey) error {
	object := entry.New()
	if err := c.Reader.Get(ctx, key, object); err != nil {
		return fmt.Errorf("read %s %s: %w", entry.Kind, strings.TrimPrefix(key.String(), "/"), err)
	}
	return into.Set(entry.GroupKind(), object)
}

// TenantsOf returns the keys of the Tenants that govern a namespace, from the root down. A Tenant is
// stored in its parent's namespace, and its name is the last part of the namespace that it governs.
//
// For example, for the namespace tenant-a-b the keys are tenant-root/root, tenant-root/a and tenant-a/b.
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

// IsAbsent reports whether err means that an object does not exist. It returns false for a 404 caused
// by the kind not being served, which proves nothing about the object.
func IsAbsent(err error) bool {
	return apierrors.IsNotFound(err) && !apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse)
}
