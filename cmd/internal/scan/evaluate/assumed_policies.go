package evaluate

import (
	"cmp"
	"context"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file wraps a policy to add an assumption, such as that a Pod is exempt or that its namespace is governed. A review
// with the wrapped policy shows whether the assumption changes the verdict.
//
// Each wrapper implements review.Policies. The server answers its method Current from a cache and Live from the API
// server. A scan has one fixed policy, so here both return the same.

// AnyUser stands for an arbitrary creator. It is not a ServiceAccount name, because the
// ServiceAccounts of governed namespaces cannot be exempt.
const AnyUser = "anybody"

// exemptAllPolicies adds an exemption that covers every Pod created by AnyUser. A review with these
// policies shows whether any exemption could admit a Pod.
type exemptAllPolicies struct{ review.Policies }

// Current returns the wrapped policy with the exemption added.
func (s exemptAllPolicies) Current(ctx context.Context, namespace string) (*policy.Snapshot, error) {
	known, err := s.Policies.Current(ctx, namespace)
	if err != nil {
		return nil, err
	}

	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{AnyUser}}}
	exemption.Name = AnyUser
	return known.WithExemption(exemption), nil
}

// Live is the same as Current.
func (s exemptAllPolicies) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return s.Current(ctx, namespace)
}

// tenantlessPolicies serves the policies of a State without its Tenants, which are the objects that set the allowed classes of
// a tree of namespaces. It is used when the caller may not read Tenants, as is usual with RBAC permissions in a
// single namespace. A Tenant only adds restrictions, so whatever these policies deny is also denied with Tenants.
type tenantlessPolicies struct{ state.Fixed }

// Current returns the State's policy without the Tenants that apply to the namespace.
func (o tenantlessPolicies) Current(_ context.Context, namespace string) (*policy.Snapshot, error) {
	if missing := o.Unread(namespace, state.AffinityClass, state.Namespace); missing != nil {
		return nil, missing
	}

	// Make it an ordinary namespace. Otherwise its missing Tenant would leave it no allowed class.
	known := o.Policy()
	if settings, ok := known.Namespace(namespace); ok {
		settings.Tenant = false
		known = known.WithNamespace(namespace, settings)
	}
	for _, above := range tenantv1.Path(namespace) {
		if tenant, ok := known.TenantOf(above); ok {
			known = known.WithoutTenant(tenant.Namespace, tenant.Name)
		}
	}
	return known, nil
}

// Live is the same as Current.
func (o tenantlessPolicies) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return o.Current(ctx, namespace)
}

// labelledPolicies serves the policy as it would be if a namespace had the enforce label. The namespace then gets
// the default class of the cluster, and may use the reserved nodes that have been granted to it.
type labelledPolicies struct {
	review.Policies
	Excluded func(namespace string) bool // reports whether the label would have no effect on the namespace
}

// Current returns the wrapped policy with the namespace governed, unless the label would change nothing.
func (l labelledPolicies) Current(ctx context.Context, namespace string) (*policy.Snapshot, error) {
	known, err := l.Policies.Current(ctx, namespace)
	if err != nil {
		return nil, err
	}

	settings, listed := known.Namespace(namespace)
	// A mode does not imply a label: Unlabelled means that only a cluster-wide setting governs the namespace.
	isLabelled := settings.Mode != "" && !settings.Unlabelled
	// A namespace that the policy does not list has no settings, so the label could only give it a default class.
	hasNothingToApply := !listed && len(known.DefaultClasses()) == 0
	if isLabelled || hasNothingToApply || l.Excluded(namespace) {
		return known, nil
	}

	// Each request carries the assumed mode. The mode in the policy decides what a restart adds to a DaemonSet, and a
	// restart today would not follow an assumed mode.
	settings.Mode = cmp.Or(settings.Mode, policy.Audit)
	settings.Unlabelled = false
	return known.WithNamespace(namespace, settings), nil
}

// Live is the same as Current.
func (l labelledPolicies) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return l.Current(ctx, namespace)
}
