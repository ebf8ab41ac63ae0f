// Package v1alpha1 defines the AffinityClass, AffinityExemption and NamespaceAffinity
// API types.
//
// The validation rules exist only as kubebuilder markers, from which the CRDs are
// generated. The API server enforces them in a cluster, and package config/crd runs
// them on files. To check a Pod against a class or an exemption, use package
// affinityclass.
//
// # Why the selector of a class is immutable
//
// After a class is created, its nodeSelector and nodeSelectorTerms cannot be changed, added or
// removed. Its other fields can be changed. The Pod templates of running applications contain the
// selector that the class had when they were deployed. If the selector changed, their Pods would be
// denied when they are next recreated, which typically happens during a node failure.
//
// A change that only adds nodes would be safe, but the API server cannot prove that a new selector
// matches every node that the old one did. Versions of a class would be more complex than creating
// a new class and moving applications to it.
//
// The CEL rules are on spec. A rule on the field itself would run only when both the old and the
// new object have the field. A user could then remove the selector in one update and add a
// different one in the next.
//
// +kubebuilder:object:generate=true
// +groupName=cozystack.io
package v1alpha1
