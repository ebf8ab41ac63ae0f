package gather

import (
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// OptOut returns the object whose empty class annotation declines the cluster's default, or nil. No other class can
// be declined.
func (d *Description) OptOut() *lineage.Object {
	if d.Optional == nil || !d.Tenancy.DefaultByCluster {
		return nil
	}

	// A Pod with an optional default names no class, so any annotation is empty.
	if _, found := d.Pod.Metadata.Annotations[policy.ClassAnnotation]; found {
		return d.Subject()
	}
	for _, owner := range d.Owners.TopLevel {
		if _, found := owner.Annotations[policy.ClassAnnotation]; found {
			return owner
		}
	}
	return nil
}
