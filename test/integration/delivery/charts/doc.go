// Package charts runs the controllers that deploy charts on a test control plane: a release
// controller for HelmReleases (test/cluster/fluxlike) and a database operator (test/cluster/pgop).
// Both are stand-ins that run as separate processes and know nothing about AffinityClasses.
//
// Install package platform first, because it provides the CRDs that the controllers watch. The
// caller supplies the charts, usually from charts/examples.
//
// The tests in this package check how the webhook treats the Pods of such charts.
package charts
