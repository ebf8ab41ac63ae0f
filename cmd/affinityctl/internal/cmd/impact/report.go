package impact

import "github.com/cozystack/affinityclass/webhook/audit"

// Report is the answer of impact.
type Report struct{ *audit.ImpactReport }
