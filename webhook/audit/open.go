package audit

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// open are the policies of a State in which no Tenant has a say. A Tenant only takes away: what
// is refused here is refused whatever it says, and who has rights in its namespace alone may
// not read it.
type open struct{ state.Fixed }

// Current is that of the State, without the Tenants on the path to the namespace.
func (o open) Current(_ context.Context, namespace string) (*policy.Snapshot, error) {
	if missing := o.Unread(namespace, state.AffinityClass, state.Namespace); missing != nil {
		return nil, missing
	}
	known := o.Policy()
	if own, ok := known.Namespace(namespace); ok {
		own.Tenant = false
		known = known.WithNamespace(namespace, own)
	}
	for _, above := range tenantv1.Path(namespace) {
		if tenant, ok := known.TenantOf(above); ok {
			known = known.WithoutTenant(tenant.Namespace, tenant.Name)
		}
	}
	return known, nil
}

// Live is Current.
func (o open) Live(ctx context.Context, namespace string, _ []string) (*policy.Snapshot, error) {
	return o.Current(ctx, namespace)
}

// LackTenants records as unread the Tenants of the namespaces that are tenants', where there is
// no object of theirs at all. What it gives does the same for one of which the name alone is known.
func LackTenants(s *state.State) (named func(namespace string)) {
	kind := s.Options().Tenants.Kind()
	if s.Held(kind.GroupKind()) > 0 {
		return func(string) {}
	}
	lacking := fmt.Errorf("%s: %w", kind.Resource, state.ErrNotInFiles)
	for _, namespace := range state.Objects[*corev1.Namespace](s, state.Namespace) {
		if OfTenant(namespace) {
			s.SetUnread(kind.GroupKind(), namespace.Name, lacking)
		}
	}
	return func(namespace string) {
		if tenantv1.Path(namespace) != nil {
			s.SetUnread(kind.GroupKind(), namespace, lacking)
		}
	}
}

// OfTenant says whether a namespace is a tenant's, or by its name may be.
func OfTenant(namespace *corev1.Namespace) bool {
	return namespace.Labels[policy.TenantLabel] == "true" || tenantv1.Path(namespace.Name) != nil
}

func unreadTenants(s *state.State, namespace string) *state.Unread {
	return s.Unread(namespace, s.Options().Tenants.Kind().GroupKind())
}

// WithoutTenants is the Evaluator in which they have no say.
func (d *Evaluator) WithoutTenants() *Evaluator { return d.open }

// Reviewer is whom the Evaluator asks.
func (d *Evaluator) Reviewer() *review.Reviewer { return d.reviewer }

// Able is who can judge in a namespace: where Tenants could not be read, one with whom they have
// no say.
func (d *Evaluator) Able(namespace string) *review.Reviewer {
	if d.open != nil && unreadTenants(d.state, namespace) != nil {
		return d.open.reviewer
	}
	return d.reviewer
}

// Told is the verdict, also where Tenants could not be read.
func (d *Evaluator) Told(namespace string, ask func(*review.Reviewer) review.Verdict) review.Verdict {
	if v, unread := d.despite(namespace, func(open *Evaluator) review.Verdict { return ask(open.reviewer) }); unread {
		return v
	}
	return ask(d.reviewer)
}

// despite is the verdict where Tenants could not be read: what is refused without them, else
// that it could not be told. False where they were read.
func (d *Evaluator) despite(namespace string, ask func(*Evaluator) review.Verdict) (review.Verdict, bool) {
	missing := unreadTenants(d.state, namespace)
	if d.open == nil || missing == nil || d.state.Unread(namespace, state.AffinityClass, state.Namespace) != nil {
		return review.Verdict{}, false
	}
	v := ask(d.open)
	if v.Admits() {
		v.Kind, v.Reason = review.Unknown, review.ClassUnreadable
		v.Message = "it passes every other check, but its tenant may deny it: " + missing.Error()
	}
	return v, true
}
