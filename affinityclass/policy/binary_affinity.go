package policy

import "github.com/cozystack/affinityclass/affinityclass/v1alpha1"

// Binary is what a cluster has chosen for the binary values of its Pods.
type Binary struct {
	// RefuseWeights refuses binary values with weights, as the release will that ends them.
	RefuseWeights bool `json:"refuseWeights"`
	// UnsatisfiableRequire is what becomes of a Pod whose requirement leaves no node:
	// Deny, the default, or Warn.
	UnsatisfiableRequire v1alpha1.EnforcementAction `json:"unsatisfiableRequire"`
}
