package audit

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// LackTenants handles input files that contain no Tenant at all: it marks Tenants as unread for each
// tenant namespace in the State. The returned function does the same for a namespace that is known
// only by name.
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

// OfTenant reports whether a namespace is labelled or named like a tenant's namespace.
func OfTenant(namespace *corev1.Namespace) bool {
	return namespace.Labels[policy.TenantLabel] == "true" || tenantv1.Path(namespace.Name) != nil
}

func unreadTenants(s *state.State, namespace string) *state.Unread {
	return s.Unread(namespace, s.Options().Tenants.Kind().GroupKind())
}

// WithoutTenants returns an Evaluator that ignores Tenants.
func (e *Evaluator) WithoutTenants() *Evaluator { return e.tenantless }

// Reviewer returns the underlying Reviewer.
func (e *Evaluator) Reviewer() *review.Reviewer { return e.reviewer }

// Able returns a Reviewer that can evaluate objects in the namespace. If the namespace's Tenants
// could not be read, the Reviewer ignores Tenants.
func (e *Evaluator) Able(namespace string) *review.Reviewer {
	if e.tenantless != nil && unreadTenants(e.state, namespace) != nil {
		return e.tenantless.reviewer
	}
	return e.reviewer
}

// Told calls ask with a suitable Reviewer and returns its verdict. If the namespace's Tenants could
// not be read, a verdict that admits the object becomes Unknown.
func (e *Evaluator) Told(namespace string, ask func(*review.Reviewer) review.Verdict) review.Verdict {
	if v, unread := e.verdictWithoutTenants(namespace, func(tenantless *Evaluator) review.Verdict { return ask(tenantless.reviewer) }); unread {
		return v
	}
	return ask(e.reviewer)
}

// verdictWithoutTenants handles a namespace whose Tenants could not be read. It evaluates without
// them, keeps a denial, and turns an admission into Unknown. It returns false if the Tenants were
// read, or if classes or namespaces are unread too.
func (e *Evaluator) verdictWithoutTenants(namespace string, ask func(*Evaluator) review.Verdict) (review.Verdict, bool) {
	missing := unreadTenants(e.state, namespace)
	if e.tenantless == nil || missing == nil || e.state.Unread(namespace, state.AffinityClass, state.Namespace) != nil {
		return review.Verdict{}, false
	}
	v := ask(e.tenantless)
	if v.Admits() {
		v.Kind, v.Reason, v.Facts.Err = review.Unknown, review.ClassUnreadable, fmt.Errorf("it passes every other check, but its tenant may deny it: %w", missing)
		v.Message, v.Problem, v.Fixes = v.Facts.Err.Error(), v.Facts.Err.Error(), nil
	}
	return v, true
}
