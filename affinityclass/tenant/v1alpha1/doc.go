// Package v1alpha1 defines the Tenant API type and maps Tenants to their namespaces.
//
// A platform's Tenant has more fields than the two defined here. The CRD preserves
// them, and this project never writes a Tenant, so they are not lost. The validation
// rules exist only as kubebuilder markers, from which the CRD is generated. They do
// not apply on a platform that serves Tenants from its own API server.
//
// The classes that a Tenant may use also depend on its ancestors. Package policy
// computes them.
//
// +kubebuilder:object:generate=true
// +groupName=apps.cozystack.io
package v1alpha1
