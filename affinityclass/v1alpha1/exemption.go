package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// AffinityExemption exempts Pods that a platform controller creates and that cannot have the constraints of their
// class, such as disk importers and ACME solvers. It matches the user that creates the Pod, which cannot be forged.
// ---
// The Expires column has type string because kubectl prints a date column as an age.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:scope=Cluster,path=affinityexemptions,singular=affinityexemption,shortName=aex
// +kubebuilder:printcolumn:name="Creator",type=string,JSONPath=`.spec.usernames`
// +kubebuilder:printcolumn:name="Reason",type=string,JSONPath=`.spec.reason`
// +kubebuilder:printcolumn:name="Expires",type=string,JSONPath=`.spec.expires`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:printcolumn:name="Active",type=string,JSONPath=`.status.conditions[?(@.type=="Active")].status`,priority=1
type AffinityExemption struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec selects the exempt Pods. A Pod must match every field that is set.
	// +required
	Spec AffinityExemptionSpec `json:"spec"`

	// Status is written by the server.
	// +optional
	Status AffinityExemptionStatus `json:"status,omitzero"`
}

// AffinityExemptionSpec defines which Pods are exempt. A Pod must match every field
// that is set. A Pod with scheduling gates is never exempt.
type AffinityExemptionSpec struct {
	// Usernames lists the users whose Pods are exempt, by name or as "system:serviceaccount:NAMESPACE:*".
	// ServiceAccounts of a namespace that a label governs are ignored, because any Pod there can run as them.
	// +required
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=512
	// +kubebuilder:validation:XValidation:rule="self.all(u, !u.contains('*') || u.matches('^system:serviceaccount:[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?:[*]$'))",message="'*' is allowed only in system:serviceaccount:NAMESPACE:*"
	Usernames []string `json:"usernames"`

	// Namespaces limits the exemption to these namespaces. If omitted, it applies in all.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=256
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.all(n, !format.dns1123Label().validate(n).hasValue())",message="every namespace must be a DNS label: patterns are not supported"
	Namespaces []string `json:"namespaces,omitempty"`

	// OwnerKind limits the exemption to Pods whose controller has this kind.
	// +optional
	OwnerKind *OwnerKind `json:"ownerKind,omitempty"`

	// PodSelector limits the exemption to Pods with matching labels.
	// +optional
	PodSelector *PodSelector `json:"podSelector,omitempty"`

	// Reason explains why the exemption exists.
	// +required
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="self.matches('[^[:space:]]')",message="a reason must be given: it is recorded for each exempted Pod",reason="FieldValueRequired"
	Reason string `json:"reason"`

	// Expires is the time at which the exemption ends. If omitted, it never ends.
	// +optional
	Expires *metav1.Time `json:"expires,omitempty"`
}

// OwnerKind identifies a kind, regardless of its API version.
type OwnerKind struct {
	// Group is the API group, such as batch. Omit it for the core group.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="size(self) == 0 || !format.dns1123Subdomain().validate(self).hasValue()",message="the group must be a DNS subdomain without a version, such as batch"
	Group string `json:"group,omitempty"`

	// Kind is the name of the kind, such as Job.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.matches('^[A-Za-z]([-A-Za-z0-9]*[A-Za-z0-9])?$')",message="the kind must be the name of a kind, such as Job"
	Kind string `json:"kind"`
}

// AffinityExemptionList is a list of AffinityExemptions.
//
// +kubebuilder:object:root=true
type AffinityExemptionList struct {
	metav1.TypeMeta `json:",inline"`
	// +optional
	metav1.ListMeta `json:"metadata,omitempty"`

	Items []AffinityExemption `json:"items"`
}
