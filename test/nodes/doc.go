// Package nodes tests the real image and chart on real kubelets. It changes the installation step by
// step under a stream of valid and violating Pods, and reports the counts of each step.
//
// Run it with make test-nodes. By default that starts a cluster with cluster.sh.
package nodes
