// Package cozystack tests the chart's values-cozystack.yaml on a real control plane.
//
// Cozystack itself does not run. Its aggregated API server, its roles and two of its charts are
// small stand-ins that reproduce the traits on which the integration depends. helm-controller is real.
package cozystack
