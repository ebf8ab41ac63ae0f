// Package v1alpha1 defines the AffinityClass, AffinityExemption and NamespaceAffinity
// API types.
//
// The validation rules exist only as kubebuilder markers, from which the CRDs are
// generated. The API server enforces them in a cluster, and package config/crd runs
// them on files. To check a Pod against a class or an exemption, use package
// affinityclass.
//
// # When the selector of a class can change
//
// A class lets an admin change the nodes without touching the workloads, so its selector can be
// edited. Injection gives each new Pod the current selector.
//
// The exception is a class that was delivered to the chart of a HelmRelease. The chart's Pod
// templates contain the old selector, so their Pods could be denied when they are next recreated,
// which typically happens during a node failure. Even an edit that only adds nodes is unsafe: it
// usually replaces nodeSelector with terms, and a chart that reads only nodeSelector then loses its
// constraint at the next delivery.
//
// The server counts those releases in status.deliveredReleases, and a CEL rule keeps the selector
// fixed while the count is above zero. Unlike a webhook, the rule also works offline and while the
// server is down. A status that an older server has stored lacks that count, so the rule falls back to status.releases while
// that format is supported. The count comes from a cache, and can miss a release that was created just before the edit.
//
// The rule also compares whether each field is present. Otherwise a user could remove the selector
// in one update and add a different one in the next.
//
// +kubebuilder:object:generate=true
// +groupName=cozystack.io
package v1alpha1
