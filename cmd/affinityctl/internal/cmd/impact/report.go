package impact

import "github.com/cozystack/affinityclass/webhook/audit"

// Report is the result of the impact command.
type Report struct{ *audit.ImpactReport }
