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

// LoadTenancy reads the HelmReleases of a namespace and the Tenants that apply to it, or all of both
// if namespace is "". When Tenants are read from HelmReleases and that read fails, it does not list
// the namespace's releases, because a successful list would clear the recorded failure.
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

// LoadNamespace reads a Namespace and the Tenants that apply to it. A user with access to only that
// namespace cannot read Tenants or AffinityExemptions, and perhaps not the Namespace. They are then
// reconstructed from the NamespaceAffinity that the server publishes in the namespace, if there is
// one.
func (c *Cluster) LoadNamespace(ctx context.Context, into *state.State, namespace string) error {
	if err := c.Path(ctx, into, namespace); err != nil {
		return err
	}
	tenants, exemptions := into.UnreadTenants(namespace), into.Unread("", state.AffinityExemption)
	ungoverned, unfenced := unrestricted(into, namespace)
	mayBeStricter := c.settings == nil && (ungoverned || unfenced)
	ownForbidden := isForbidden(into.Unread(namespace, state.Namespace))
	if !isForbidden(tenants) && !isForbidden(exemptions) && !ownForbidden && !mayBeStricter {
		return nil
	}
	published, err := c.getNamespaceAffinity(ctx, namespace)
	if err != nil {
		return nil //nolint:nilerr // the State already records why each kind is unread
	}
	if mayBeStricter && !isForbidden(tenants) && (ungoverned || published.Status.Restricted) {
		return stricterServerError{namespace}
	}
	if ownForbidden {
		if err := synthesizeNamespace(into, published); err != nil {
			return err
		}
		into.SetUnread(state.Namespace, namespace, nil)
	}
	if isForbidden(tenants) {
		if err := synthesizeTenants(into, published); err != nil {
			return err
		}
		into.SetTenantsKnown(namespace)
	}
	if isForbidden(exemptions) {
		for i := range published.Status.Exemptions {
			exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: published.Status.Exemptions[i].Name}}
			if err := json.Unmarshal(published.Status.Exemptions[i].Spec.Raw, &exemption.Spec); err != nil {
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

// unrestricted reports whether the State shows a namespace as not governed, and as a tenant
// namespace without a fence. A server with other flags may disagree.
func unrestricted(st *state.State, namespace string) (ungoverned, unfenced bool) {
	own, _ := st.Policy().Namespace(namespace)
	fenceRead := tenantv1.Path(namespace) != nil && st.UnreadTenants(namespace) == nil
	return own.Mode == "" && st.Unread(namespace, state.Namespace) == nil, fenceRead && !st.Policy().Tenancy(namespace).Restricted
}

func isForbidden(missing *state.Unread) bool { return missing != nil && apierrors.IsForbidden(missing) }

// getNamespaceAffinity reads the NamespaceAffinity that the server publishes in a namespace.
func (c *Cluster) getNamespaceAffinity(ctx context.Context, namespace string) (*v1alpha1.NamespaceAffinity, error) {
	published := &v1alpha1.NamespaceAffinity{}
	err := c.Reader.Get(ctx, client.ObjectKey{Namespace: namespace, Name: v1alpha1.NamespaceAffinityName}, published)
	return published, err
}

// synthesizeTenants adds Tenants to the State that have the same effect as the real ones, which the
// user cannot read. The namespace's own Tenant carries all restrictions. Parent Tenants that are
// already known are kept, because they apply to their own namespaces.
func synthesizeTenants(into *state.State, published *v1alpha1.NamespaceAffinity) error {
	// The server may govern the namespace through a platform label, or recognize it as a tenant's by
	// name although its Tenant is missing. Add the labels that have the same effect.
	if ungoverned, _ := unrestricted(into, published.Namespace); ungoverned || published.Status.Closed {
		if err := synthesizeNamespace(into, published); err != nil || published.Status.Closed {
			return err
		}
	}
	path := tenantv1.Path(published.Namespace)
	for i, key := range feed.TenantsOf(published.Namespace) {
		tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
		if _, known := into.Policy().TenantOf(path[i]); !published.Status.Tenant || known && path[i] != published.Namespace {
			continue
		}
		if path[i] == published.Namespace {
			tenant.Spec = tenantSpecFromStatus(&published.Status)
		}
		if err := into.SetTenant(tenant); err != nil {
			return err
		}
	}
	return nil
}

// synthesizeNamespace adds a Namespace to the State whose labels and annotations have the published
// effect.
func synthesizeNamespace(into *state.State, published *v1alpha1.NamespaceAffinity) error {
	status := &published.Status
	labels := map[string]string{
		policy.EnforceLabel: status.Mode,
		policy.TenantLabel:  strconv.FormatBool(status.Tenant || status.Closed),
		policy.InjectLabel:  strconv.FormatBool(status.Inject),
	}
	return into.Set(state.Namespace, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: published.Namespace, Labels: labels, Annotations: status.Annotations}})
}

func tenantSpecFromStatus(published *v1alpha1.NamespaceAffinityStatus) tenantv1.TenantSpec {
	var spec tenantv1.TenantSpec
	if !published.DefaultByCluster {
		spec.DefaultAffinityClass = published.DefaultClass
	}
	if published.Restricted {
		spec.AllowedAffinityClasses = append([]string{}, published.AllowedClasses...)
	}
	return spec
}

// PlacementRecords returns the placement records in the NamespaceAffinity of a namespace. They do
// not list the other candidate nodes.
func (c *Cluster) PlacementRecords(ctx context.Context, namespace string) ([]placement.Record, error) {
	published, err := c.getNamespaceAffinity(ctx, namespace)
	if err != nil {
		return nil, err
	}
	var found []placement.Record
	for _, p := range published.Status.Placements {
		found = append(found, placement.Record{Namespace: namespace, Pod: p.Pod, UID: p.UID, At: p.At, Release: p.Release, Node: p.Node,
			Class: p.Class, Outside: p.Outside, Outcome: placement.Outcome(p.Outcome), Best: []string{}})
	}
	return slices.Clip(found), nil
}
