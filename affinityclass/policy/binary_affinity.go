package policy

import "github.com/cozystack/affinityclass/affinityclass/v1alpha1"

// This file holds the cluster settings for the binary affinity annotation, with which a Pod
// requires or prefers a node with, or without, Pods that have certain tags.

// Binary holds a cluster's settings for the binary affinity annotation on Pods.
type Binary struct {
	// RefuseWeights rejects binary values in the deprecated weighted form.
	RefuseWeights bool `json:"refuseWeights"`
	// UnsatisfiableRequire is the action for a Pod whose required tags match no node: Deny (the
	// default) or Warn.
	UnsatisfiableRequire v1alpha1.EnforcementAction `json:"unsatisfiableRequire"`
}
