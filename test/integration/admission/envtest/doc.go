// Package envtest tests the CRDs, admission policies and webhook configurations against a real API
// server and etcd, without controllers.
//
// The tests share one API server and use distinct object names. Tests that install cluster-wide
// policies do not run in parallel. If the control plane binaries are missing, the tests fail
// instead of skipping.
package envtest
