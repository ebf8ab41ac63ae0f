package admit

import "github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"

// This file finds the workload behind a Pod whose template a predicted change replaces.

// templatesOf returns the workload whose template is the source of an Item's Request, or nil if the Request is that of
// a real Pod. If a predicted change replaces the template of a Pod, the Pod is evaluated with the Request of the new
// template. That Request lacks what the controller adds, such as claims, so the caller needs the workload to add it.
func templatesOf(it *Item) *inventory.Templates {
	if it.IsPod() && it.isReplacedByChange() {
		if template := it.Workload.Template(); template != nil {
			return template.Templates
		}
	}
	return it.Templates
}
