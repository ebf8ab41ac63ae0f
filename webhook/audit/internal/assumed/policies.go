// Package assumed changes a policy by an assumption about a part that could not be read. A review with the
// changed policy shows whether that part could change the verdict.
package assumed

import (
	"context"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// AnyUser stands for an arbitrary creator. It is not a ServiceAccount name, because the
// ServiceAccounts of governed namespaces cannot be exempt.
const AnyUser = "anybody"

// ExemptAll adds an exemption that covers every Pod created by AnyUser. A review with these
// policies shows whether any exemption could admit a Pod.
type ExemptAll struct{ review.Policies }

// Current returns the wrapped policy with the exemption added.
func (s ExemptAll) Current(ctx context.Context, namespace string) (*policy.Snapshot, error) {
	known, err := s.Policies.Current(ctx, namespace)
	if err != nil {
		return nil, err
	}

	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{AnyUser}}}
	exemption.Name = AnyUser
	return known.WithExemption(exemption), nil
}

// Live is the same as Current.
func (s ExemptAll) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return s.Current(ctx, namespace)
}

// Tenantless serves the policies of a State without its Tenants. It is used when the caller
// may not read Tenants, as is usual with RBAC permissions in a single namespace. A Tenant only adds
// restrictions, so whatever these policies deny is also denied with Tenants.
type Tenantless struct{ state.Fixed }

// Current returns the State's policy without the Tenants that apply to the namespace.
func (o Tenantless) Current(_ context.Context, namespace string) (*policy.Snapshot, error) {
	if missing := o.Unread(namespace, state.AffinityClass, state.Namespace); missing != nil {
		return nil, missing
	}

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
func (o Tenantless) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return o.Current(ctx, namespace)
}

// Labelled serves the policy as it would be if a namespace had the enforce label. The namespace then gets
// the default class of the cluster, and its grants count for reservedNodes.
type Labelled struct {
	review.Policies
	Mode     policy.Mode
	Excluded func(namespace string) bool
}

// Current returns the wrapped policy with the namespace governed.
func (l Labelled) Current(ctx context.Context, namespace string) (*policy.Snapshot, error) {
	known, err := l.Policies.Current(ctx, namespace)
	if err != nil {
		return nil, err
	}

	// A namespace can have a mode without the label: Unlabelled means that only a cluster-wide setting governs it.
	// One that the policy does not list has no settings, so the label would only give it the cluster's default class.
	settings, listed := known.Namespace(namespace)
	isLabelled := settings.Mode != "" && !settings.Unlabelled
	hasNothingToApply := !listed && len(known.DefaultClasses()) == 0
	if isLabelled || hasNothingToApply || l.Excluded(namespace) {
		return known, nil
	}

	settings.Mode = l.Mode
	settings.Unlabelled = false
	return known.WithNamespace(namespace, settings), nil
}

// Live is the same as Current.
func (l Labelled) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return l.Current(ctx, namespace)
}
