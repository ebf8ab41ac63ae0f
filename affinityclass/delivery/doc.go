// Package delivery passes an AffinityClass to the chart of a HelmRelease by editing the release.
//
// There are five forms: the _scheduling value that cozy-lib reads, paths in the chart's own values,
// a kustomize post renderer, injection into each Pod, and none. The last two leave the chart's input
// unchanged. An annotation on the release or the server's [Config] selects the form.
//
// Delivery is reversible. An annotation records the user's original values, which are restored when
// the class changes or is removed. The package does no I/O and enforces nothing: admission validates
// the Pods however the class was delivered.
package delivery
