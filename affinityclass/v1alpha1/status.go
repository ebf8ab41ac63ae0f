package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// Condition types that the server maintains.
const (
	// ClassReady is true when at least one node belongs to the AffinityClass.
	ClassReady = "Ready"
	// ClassTainted is true when every node of a class that reserves its nodes has all the
	// taints in spec.exclusive. Other classes do not have this condition.
	ClassTainted = "Tainted"
	// ExemptionActive is false when the AffinityExemption has expired.
	ExemptionActive = "Active"
)

// AffinityClassStatus is the observed state of an AffinityClass.
type AffinityClassStatus struct {
	// Conditions holds Ready, which is true if the class has a node, and Tainted, which is false if a reserved node
	// lacks one of its taints.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +patchMergeKey=type
	// +patchStrategy=merge
	Conditions []metav1.Condition `json:"conditions,omitempty" patchStrategy:"merge" patchMergeKey:"type"`

	// Selector shows nodeSelector and nodeSelectorTerms on one line.
	// +optional
	Selector string `json:"selector,omitempty"`

	// Nodes counts the nodes in the class.
	// +optional
	Nodes NodeCounts `json:"nodes"`

	// Releases is the number of HelmReleases that use the class.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Releases int32 `json:"releases"`

	// DeliveredReleases is the number of HelmReleases that hold a copy of the selector. If it is absent, every release
	// of the class counts.
	// +optional
	// +kubebuilder:validation:Minimum=0
	DeliveredReleases *int32 `json:"deliveredReleases,omitempty"`

	// Tenants is the number of Tenants that refer to the class.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Tenants int32 `json:"tenants"`

	// Namespaces is the number of Namespaces whose annotations name the class.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Namespaces int32 `json:"namespaces,omitempty"`
}

// NodeCounts counts the nodes in a class.
// ---
// Zero counts are not omitted, because an empty class is what administrators look for.
type NodeCounts struct {
	// Matching is the number of nodes in the class.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Matching int32 `json:"matching"`

	// Ready is the number of matching nodes that are Ready and schedulable.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Ready int32 `json:"ready"`

	// Untainted is the number of matching nodes that lack a taint in spec.exclusive.
	// +optional
	// +kubebuilder:validation:Minimum=0
	Untainted int32 `json:"untainted,omitempty"`
}

// AffinityExemptionStatus is the observed state of an AffinityExemption.
type AffinityExemptionStatus struct {
	// Conditions holds the Active condition, which is false when the exemption has
	// expired.
	// +optional
	// +listType=map
	// +listMapKey=type
	// +patchMergeKey=type
	// +patchStrategy=merge
	Conditions []metav1.Condition `json:"conditions,omitempty" patchStrategy:"merge" patchMergeKey:"type"`
}
