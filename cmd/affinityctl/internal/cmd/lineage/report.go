package lineage

import "github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"

// Report is the result of the lineage command.
type Report struct {
	*describe.OwnerChain
}
