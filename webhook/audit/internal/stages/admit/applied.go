package admit

import "github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"

// This file finds the workload behind a Pod whose template a predicted change replaces.

// templatesOf returns the workload from whose template the Request of an item comes, or nil. A Pod has the
// Request of a template that is being applied, which lacks what the controller adds, such as its claims.
func templatesOf(it *Item) *inventory.Templates {
	if it.IsPod() && it.Before != nil {
		if template := it.Workload.Template(); template != nil {
			return template.Templates
		}
	}
	return it.Templates
}
