package gather

import (
	"github.com/cozystack/affinityclass/lineage"
)

// OptOut returns the object whose empty class annotation declines the cluster's default, or nil. No other class can
// be declined.
func (d *Description) OptOut() *lineage.Object {
	if d.Optional == nil || !d.NamespacePolicy.DefaultByCluster || len(d.Owners.Choices) == 0 {
		return nil
	}

	// A Pod with an optional default names no class, so any annotation is empty.
	owner := d.Owners.Choices[0].Owner
	if owner == nil || d.isNextJob(owner) {
		return d.Subject()
	}
	return owner
}
