package export

import (
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file defines the data from which "affinityctl export" generates a ValidatingAdmissionPolicy.

// Report holds what the exported policy is generated from.
type Report struct {
	// Incomplete explains why the policy may be weaker than the server. It is nil if it is not.
	Incomplete error

	paramNamespace string
	static         review.Static
	mode           func(namespace string) policy.Mode
}
