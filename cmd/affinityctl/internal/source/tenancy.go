package source

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// LoadTenancy reads the releases of a namespace and the Tenants that have a say there, or with "" all of
// both. Where Tenants are releases, what is unread of the ones must not count as read with the others.
func (c *Cluster) LoadTenancy(ctx context.Context, into *state.State, namespace string) error {
	if namespace == "" {
		if err := c.List(ctx, into, "", slices.Compact([]schema.GroupKind{into.Options().Tenants.Kind().GroupKind(), state.HelmRelease})...); err != nil {
			return err
		}
		return c.compareServerRules(ctx, into)
	}
	if err := c.LoadNamespace(ctx, into, namespace); err != nil || into.Unread(namespace, state.HelmRelease) != nil {
		return err
	}
	return c.List(ctx, into, namespace, state.HelmRelease)
}

// LoadNamespace reads a namespace with the Tenants that have a say in it. Who has rights there alone may
// read neither these nor exemptions: then it is taken from what the server tells the people of
// the namespace, if it does.
func (c *Cluster) LoadNamespace(ctx context.Context, into *state.State, namespace string) error {
	if err := c.Path(ctx, into, namespace); err != nil {
		return err
	}
	tenants, exemptions := into.Unread(namespace, state.Tenant), into.Unread("", state.AffinityExemption)
	ungoverned, unfenced := unrestricted(into, namespace)
	if !isForbidden(tenants) && !isForbidden(exemptions) && !ungoverned && !unfenced {
		return nil
	}
	told, err := c.getNamespaceAffinity(ctx, namespace)
	if err != nil {
		return nil //nolint:nilerr // what is unread stays so, with its own reason
	}
	if !isForbidden(tenants) && (ungoverned || unfenced && told.Status.Restricted) {
		return stricterServerError{namespace}
	}
	if isForbidden(tenants) {
		if err := synthesizeTenants(into, told); err != nil {
			return err
		}
		into.SetUnread(state.Tenant, namespace, nil)
	}
	if isForbidden(exemptions) {
		for i := range told.Status.Exemptions {
			exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: told.Status.Exemptions[i].Name}}
			if err := json.Unmarshal(told.Status.Exemptions[i].Spec.Raw, &exemption.Spec); err != nil {
				return fmt.Errorf("read AffinityExemption %s from the NamespaceAffinity of namespace %s: %w", exemption.Name, namespace, err)
			}
			if err := into.Set(state.AffinityExemption, exemption); err != nil {
				return err
			}
		}
		into.SetUnread(state.AffinityExemption, "", nil)
	}
	return nil
}

// unrestricted says what a namespace is not held to by what was read: a server with other flags may differ.
func unrestricted(read *state.State, namespace string) (ungoverned, unfenced bool) {
	own, _ := read.Policy().Namespace(namespace)
	fenceRead := tenantv1.Path(namespace) != nil && read.Unread(namespace, read.Options().Tenants.Kind().GroupKind()) == nil
	return own.Mode == "" && read.Unread(namespace, state.Namespace) == nil, fenceRead && !read.Policy().Tenancy(namespace).Restricted
}

func isForbidden(missing *state.Unread) bool { return missing != nil && apierrors.IsForbidden(missing) }

// getNamespaceAffinity is what the server tells the people of a namespace.
func (c *Cluster) getNamespaceAffinity(ctx context.Context, namespace string) (*v1alpha1.NamespaceAffinity, error) {
	told := &v1alpha1.NamespaceAffinity{}
	err := c.Reader.Get(ctx, client.ObjectKey{Namespace: namespace, Name: v1alpha1.NamespaceAffinityName}, told)
	return told, err
}

// synthesizeTenants sets Tenants that leave a namespace what those on its path leave it: that of the
// namespace says all of it, and those above stay where they are known, for their own namespaces.
func synthesizeTenants(into *state.State, told *v1alpha1.NamespaceAffinity) error {
	// It may be governed by a label of the platform's, and a tenant's without its Tenant by its name alone.
	if ungoverned, _ := unrestricted(into, told.Namespace); ungoverned || told.Status.Closed {
		labels := map[string]string{policy.EnforceLabel: told.Status.Mode, policy.TenantLabel: strconv.FormatBool(told.Status.Tenant || told.Status.Closed)}
		if err := into.Set(state.Namespace, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: told.Namespace, Labels: labels}}); err != nil || told.Status.Closed {
			return err
		}
	}
	path := tenantv1.Path(told.Namespace)
	for i, key := range feed.TenantsOf(told.Namespace) {
		tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
		if _, known := into.Policy().TenantOf(path[i]); !told.Status.Tenant || known && path[i] != told.Namespace {
			continue
		}
		if path[i] == told.Namespace {
			tenant.Spec = tenantSpecFromStatus(&told.Status)
		}
		if err := into.Set(state.Tenant, tenant); err != nil {
			return err
		}
	}
	return nil
}

func tenantSpecFromStatus(told *v1alpha1.NamespaceAffinityStatus) tenantv1.TenantSpec {
	spec := tenantv1.TenantSpec{DefaultAffinityClass: told.DefaultClass}
	if told.Restricted {
		spec.AllowedAffinityClasses = append([]string{}, told.AllowedClasses...)
	}
	return spec
}

// PlacementRecords are the records of a namespace as its people are told of them: not what else there was
// to choose from.
func (c *Cluster) PlacementRecords(ctx context.Context, namespace string) ([]placement.Record, error) {
	told, err := c.getNamespaceAffinity(ctx, namespace)
	if err != nil {
		return nil, err
	}
	var found []placement.Record
	for _, p := range told.Status.Placements {
		found = append(found, placement.Record{Namespace: namespace, Pod: p.Pod, UID: p.UID, At: p.At, Release: p.Release, Node: p.Node,
			Class: p.Class, Outside: p.Outside, Outcome: placement.Outcome(p.Outcome), Best: []string{}})
	}
	return slices.Clip(found), nil
}
