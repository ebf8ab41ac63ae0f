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

// This file reads what decides the allowed classes of a namespace: the Namespace, and its chain of Tenants.
// If the user may not read those objects, the synthesize functions
// build equivalent ones from the NamespaceAffinity, a summary that the server publishes in each governed namespace.

// PolicyPermission names what a user lacks if LoadNamespace could neither read nor reconstruct a Namespace.
const PolicyPermission = "the permission to get the Namespace, or the NamespaceAffinity in it (namespaceaffinities.cozystack.io)"

// LoadNamespacePolicy reads the HelmReleases of a namespace and the Tenants that apply to it, or all of both
// if namespace is "".
func (c *Cluster) LoadNamespacePolicy(ctx context.Context, into *state.State, namespace string) error {
	if namespace == "" {
		tenants := into.Options().Tenants.Kind().GroupKind()
		kinds := slices.Compact([]schema.GroupKind{tenants, state.HelmRelease}) // they may be the same
		if err := c.List(ctx, into, "", kinds...); err != nil {
			return err
		}
		return c.compareServerRules(ctx, into)
	}

	if err := c.LoadNamespace(ctx, into, namespace); err != nil {
		return err
	}
	// If Tenants are read from HelmReleases, that read may have failed. Do not list the namespace's releases then,
	// because a successful list would clear the recorded failure.
	if into.Unread(namespace, state.HelmRelease) != nil {
		return nil
	}
	return c.List(ctx, into, namespace, state.HelmRelease)
}

// LoadNamespace reads a Namespace and the Tenants that apply to it. A user with access to only that
// namespace cannot read Tenants or AffinityExemptions, and perhaps not the Namespace. They are then
// reconstructed from the NamespaceAffinity that the server publishes in the namespace, if there is
// one.
//
// It returns an error if the NamespaceAffinity shows that the server restricts the namespace, but the objects that
// were read do not. The command then runs with other settings than the server, and its verdicts would be too
// lenient.
func (c *Cluster) LoadNamespace(ctx context.Context, into *state.State, namespace string) error {
	// Read the Namespace and its chain of Tenants. A forbidden read is recorded in the State.
	if err := c.Cluster.LoadNamespace(ctx, into, namespace); err != nil {
		return err
	}

	namespaceForbidden := isForbidden(into.Unread(namespace, state.Namespace))
	tenantsForbidden := isForbidden(into.UnreadTenants(namespace))
	exemptionsForbidden := isForbidden(into.Unread("", state.AffinityExemption))
	anyForbidden := namespaceForbidden || tenantsForbidden || exemptionsForbidden

	// If the server's settings are unknown, it may restrict a namespace that the command's flags do not.
	ungoverned, allowsAll := unrestricted(into, namespace)
	settingsUnknown := c.settings == nil
	serverMayBeStricter := settingsUnknown && (ungoverned || allowsAll)
	if !anyForbidden && !serverMayBeStricter {
		return nil
	}

	published, err := c.getNamespaceAffinity(ctx, namespace)
	if err != nil {
		return nil //nolint:nilerr // the State already records why each kind is unread
	}

	// Only a governed namespace has a NamespaceAffinity, so the server governs this one. It is stricter if the State
	// has no mode for the namespace, or if the server has a list of allowed classes that the State lacks.
	lacksServerAllowList := allowsAll && published.Status.Restricted
	serverIsStricter := settingsUnknown && (ungoverned || lacksServerAllowList)

	// If the Tenants are forbidden, synthesizeTenants below adopts the server's rules, which removes the difference.
	if serverIsStricter && !tenantsForbidden {
		return stricterServerError{namespace}
	}

	// Reconstruct what the user may not read.
	if namespaceForbidden {
		if err := synthesizeNamespace(into, published); err != nil {
			return err
		}
		into.MarkRead(state.Namespace, namespace)
	}
	if tenantsForbidden {
		if err := synthesizeTenants(into, published); err != nil {
			return err
		}
		into.SetTenantsKnown(namespace)
	}
	if exemptionsForbidden {
		if err := synthesizeExemptions(into, namespace, published); err != nil {
			return err
		}
		into.MarkRead(state.AffinityExemption, "")
	}
	return nil
}

// unrestricted reports two ways in which the State may leave a namespace unrestricted. ungoverned means that it has
// no mode, and allowsAll that it is a tenant's namespace without a list of allowed classes. Each is false if the objects that
// decide it were not read. A server with other flags may disagree with both.
func unrestricted(st *state.State, namespace string) (ungoverned, allowsAll bool) {
	settings, _ := st.Policy().Namespace(namespace)
	ungoverned = settings.Mode == "" && st.Unread(namespace, state.Namespace) == nil

	tenantsWereRead := tenantv1.Path(namespace) != nil && st.UnreadTenants(namespace) == nil
	allowsAll = tenantsWereRead && !st.Policy().NamespacePolicy(namespace).Restricted
	return ungoverned, allowsAll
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
	status := &published.Status

	// The server may govern the namespace through a platform label, or recognize it as a tenant's by
	// name although its Tenant is missing. Add the labels that have the same effect.
	ungoverned, _ := unrestricted(into, published.Namespace)
	if ungoverned || status.Closed {
		if err := synthesizeNamespace(into, published); err != nil {
			return err
		}
	}
	// Closed means that a Tenant of the chain is missing, so that no class is allowed. Adding no Tenant reproduces
	// that. A namespace that is not a tenant's needs none.
	if status.Closed || !status.Tenant {
		return nil
	}

	path := tenantv1.Path(published.Namespace) // the namespace of each Tenant, in the order of TenantsOf
	for i, key := range feed.TenantsOf(published.Namespace) {
		tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
		if path[i] == published.Namespace {
			tenant.Spec = tenantSpecFromStatus(status)
		} else if _, known := into.Policy().TenantOf(path[i]); known {
			continue
		}
		if err := into.SetTenant(tenant); err != nil {
			return err
		}
	}
	return nil
}

// synthesizeExemptions adds the AffinityExemptions that the server publishes for a namespace to the State.
func synthesizeExemptions(into *state.State, namespace string, published *v1alpha1.NamespaceAffinity) error {
	for _, entry := range published.Status.Exemptions {
		exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: entry.Name}}
		if err := json.Unmarshal(entry.Spec.Raw, &exemption.Spec); err != nil {
			return fmt.Errorf("read AffinityExemption %s from the NamespaceAffinity of namespace %s: %w", exemption.Name, namespace, err)
		}
		if err := into.Set(state.AffinityExemption, exemption); err != nil {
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

	// No label selects standard mode. If the settings in use do not give that mode either, deny is the closest one.
	if status.Mode == string(policy.Standard) {
		delete(labels, policy.EnforceLabel)
		if into.Options().Scope.AllMode != policy.Standard {
			labels[policy.EnforceLabel] = string(policy.Deny)
		}
	}
	return into.Set(state.Namespace, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: published.Namespace, Labels: labels, Annotations: status.Annotations}})
}

func tenantSpecFromStatus(published *v1alpha1.NamespaceAffinityStatus) tenantv1.TenantSpec {
	var spec tenantv1.TenantSpec
	// The cluster's default must not become the Tenant's, because it applies to fewer Pods.
	if !published.DefaultByCluster {
		spec.DefaultAffinityClass = published.DefaultClass
	}
	if published.Restricted {
		// The list must not be nil even if it is empty, because a nil list means no restriction.
		spec.AllowedAffinityClasses = append([]string{}, published.AllowedClasses...)
	}
	return spec
}

// PlacementRecords returns the placement records in the NamespaceAffinity of a namespace. They do
// not list the other candidate nodes, so Best is empty.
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
