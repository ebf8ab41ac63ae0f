package policy

import "github.com/cozystack/affinityclass/affinityclass/v1alpha1"

// Binary holds a cluster's settings for the binary affinity annotation on Pods.
type Binary struct {
	// RefuseWeights rejects binary values in the deprecated weighted form.
	RefuseWeights bool `json:"refuseWeights"`
	// UnsatisfiableRequire is the action for a Pod whose required tags match no node: Deny (the
	// default) or Warn.
	UnsatisfiableRequire v1alpha1.EnforcementAction `json:"unsatisfiableRequire"`
}
