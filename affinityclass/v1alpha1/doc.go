// Package v1alpha1 defines the AffinityClass, AffinityExemption and NamespaceAffinity
// API types.
//
// The validation rules exist only as kubebuilder markers, from which the CRDs are
// generated. The API server enforces them in a cluster, and package config/crd runs
// them on files. To check a Pod against a class or an exemption, use package
// affinityclass.
//
// +kubebuilder:object:generate=true
// +groupName=cozystack.io
package v1alpha1
