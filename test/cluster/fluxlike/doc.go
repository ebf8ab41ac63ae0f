// Command fluxlike is a stand-in for Flux's helm-controller, which is not available as a Go
// module. It gives the tests real Helm releases: the Helm SDK renders, labels, applies, upgrades,
// rolls back and uninstalls charts, with hooks, on a real API server.
//
//	KUBECONFIG=... fluxlike --charts DIR [--health-address 127.0.0.1:PORT]
//
// For the supported features, the deployed objects, the Helm storage and the HelmRelease's
// conditions, failure counts and observedGeneration go through the same states as with
// helm-controller 1.6. Every rendered object, including hooks, gets the two labels that identify
// the HelmRelease, and then Helm's own. The HelmRelease's other labels are not copied. A change to
// the spec or to the annotation reconcile.fluxcd.io/requestedAt is reconciled immediately, unless
// an action of that release is still waiting for its objects.
//
// A chart is a directory under DIR, named by spec.chart.spec.chart or spec.chartRef. Dependencies
// with a file:// repository are loaded from disk, as source-controller would package them. If
// spec.chart.spec.reconcileStrategy is Revision, any change to the chart's files is a new version.
// Otherwise only the version in Chart.yaml counts.
//
// It does not implement sources and artifacts (sourceRef is ignored), impersonation,
// spec.kubeConfig (such a release reports that it is not deployed), valuesFiles (rejected, because
// the objects would differ), Helm tests, drift detection, health check expressions, readiness
// expressions of dependencies, CRD upgrades, changes of the target namespace or release name,
// notifications or metrics. Install the HelmRelease CRD from test/cluster/crd before starting it.
package main
