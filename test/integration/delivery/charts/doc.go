// Package charts runs the controllers that deploy charts on a test control plane: Flux's real
// helm-controller, and stand-ins for its chart source (test/cluster/flux/chartsource) and for a database
// operator (test/cluster/pgop). They run as separate processes and know nothing about AffinityClasses.
//
// Give no release a spec.kubeConfig, because helm-controller would try to log in to that cluster.
//
// Install package platform first, because it provides the CRDs that the controllers watch. The
// caller supplies the charts, usually from charts/examples.
//
// The tests in this package check how the webhook treats the Pods of such charts.
package charts
