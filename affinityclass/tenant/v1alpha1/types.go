package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Tenant owns a namespace. It limits which AffinityClasses may be used in that
// namespace and in the namespaces of its subtenants.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:scope=Namespaced,path=tenants,singular=tenant
// +kubebuilder:printcolumn:name="Allowed",type=string,JSONPath=`.spec.allowedAffinityClasses`,description="Allowed classes; [] allows none, and a blank value adds no restriction"
// +kubebuilder:printcolumn:name="Default",type=string,JSONPath=`.spec.defaultAffinityClass`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z0-9]{1,63}$')",message="the name must be a DNS label without dashes: dashes would let two tenants map to the same namespace",fieldPath=".metadata"
type Tenant struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec defines which classes the tenant may use. Other fields are preserved.
	// +optional
	Spec TenantSpec `json:"spec,omitzero"`
}

// MaxAllowedClasses is the maximum length of AllowedAffinityClasses. The CRD enforces
// it, and readers apply it to Tenants that the CRD has not validated.
const MaxAllowedClasses = 256

// TenantSpec is the part of a Tenant that concerns placement.
//
// +kubebuilder:pruning:PreserveUnknownFields
type TenantSpec struct {
	// AllowedAffinityClasses lists the classes that the tenant may use, if every ancestor allows them too. If omitted,
	// it adds no restriction. An empty list allows no class. Only the list of the root Tenant or a top-level Tenant
	// also grants reserved nodes.
	// ---
	// The grant covers that tenant and its descendants. The list of a child Tenant grants none, because its parent can
	// write it.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=256
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.all(c, !format.dns1123Label().validate(c).hasValue())",message="every class must be the name of an AffinityClass: a DNS label of at most 63 characters"
	AllowedAffinityClasses []string `json:"allowedAffinityClasses,omitzero"`

	// DefaultAffinityClass is assigned to an application that is created without a class. If omitted, it comes from
	// the nearest ancestor. A default that the tenant may not use is skipped.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="size(self) == 0 || !format.dns1123Label().validate(self).hasValue()",message="the default must be the name of an AffinityClass: a DNS label of at most 63 characters"
	DefaultAffinityClass string `json:"defaultAffinityClass,omitempty"`
}

// TenantList is a list of Tenants.
//
// +kubebuilder:object:root=true
type TenantList struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []Tenant `json:"items"`
}
