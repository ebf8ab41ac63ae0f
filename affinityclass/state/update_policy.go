package state

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
)

// This file applies changes of policy objects, such as Tenants, to the State.

// setTenant updates the policy from a Tenant object. Like the other setters in this file, it runs
// with mu held.
func (s *State) setTenant(object *tenantv1.Tenant) error {
	if tenant, ok := FromTenants.Read(object); ok {
		s.storeTenant(tenant)
	}
	return nil
}

func (s *State) removeTenant(name types.NamespacedName) {
	s.dropTenant(policy.Tenant{Namespace: name.Namespace, Name: name.Name})
}

func (s *State) storeTenant(tenant policy.Tenant) {
	s.swapPolicy(s.Policy().WithTenant(tenant))
	if notify := s.options.Observe.Tenant; notify != nil {
		notify(tenant, false)
	}
}

func (s *State) dropTenant(tenant policy.Tenant) {
	s.swapPolicy(s.Policy().WithoutTenant(tenant.Namespace, tenant.Name))
	if notify := s.options.Observe.Tenant; notify != nil {
		notify(tenant, true)
	}
}

// setNamespace updates the policy from the labels and annotations of a namespace.
func (s *State) setNamespace(object *corev1.Namespace) error {
	s.swapPolicy(s.WithNamespace(s.Policy(), object))
	return nil
}

func (s *State) removeNamespace(name types.NamespacedName) {
	s.swapPolicy(s.Policy().WithoutNamespace(name.Name))
}

// WithNamespace returns p updated from the labels of a namespace. It does not change the State.
func (s *State) WithNamespace(p *policy.Snapshot, object *corev1.Namespace) *policy.Snapshot {
	read, governed := s.options.Scope.ReadMetadata(object.Name, object.Labels, object.Annotations)
	if before, was := p.Namespace(object.Name); was == governed && before == read && !s.options.Tentative {
		return p
	}
	if !governed && (!s.options.Tentative || read == policy.Namespace{}) {
		return p.WithoutNamespace(object.Name)
	}
	return p.WithNamespace(object.Name, read)
}

// setRelease indexes a release. If releases are the source of Tenants, it also stores the Tenant
// that the release represents, or drops the one that it no longer represents.
func (s *State) setRelease(object *unstructured.Unstructured) error {
	after := lineage.FromRelease(object, object.Object)
	before := s.releases.set(after)
	if s.options.Tenants == FromReleases {
		if tenant, ok := FromReleases.Read(object); ok {
			s.storeTenant(tenant)
		} else {
			s.dropReleaseTenant(before)
		}
	}
	if notify := s.options.Observe.Release; notify != nil {
		notify(before, after)
	}
	return nil
}

func (s *State) removeRelease(name types.NamespacedName) {
	before := s.releases.remove(name)
	if before == nil {
		return
	}
	if s.options.Tenants == FromReleases {
		s.dropReleaseTenant(before)
	}
	if notify := s.options.Observe.Release; notify != nil {
		notify(before, nil)
	}
}

func (s *State) dropReleaseTenant(before *lineage.Object) {
	if before == nil {
		return
	}
	if name, ok := tenantName(before.Labels, before.Namespace, before.Name); ok {
		s.dropTenant(policy.Tenant{Namespace: before.Namespace, Name: name})
	}
}
