package policy

import "github.com/cozystack/affinityclass/affinityclass/delivery"

// InjectAnnotation turns off delivery for a HelmRelease when it is "false".
//
// Deprecated: Use [delivery.InjectAnnotation].
const InjectAnnotation = delivery.InjectAnnotation
