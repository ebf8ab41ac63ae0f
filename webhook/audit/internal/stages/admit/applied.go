package admit

import "github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"

// This file finds the workload behind a Pod whose template a predicted change replaces.

// templatesOf returns the Templates that an Item's Request comes from. Templates holds a workload's Pod templates and
// the details of its Pods. The caller needs those details because the Request of a template lacks what the controller
// adds to a Pod, such as claims.
//
// The result depends on the Item:
//   - For a Pod template, it is the Item's own Templates.
//   - For a Pod whose template is replaced by the proposed change that the scan evaluates, it is the Templates of the
//     new template, because the Pod is evaluated as that template. It is nil if Workload.Template finds none.
//   - For any other Pod, it is nil, because Item.Templates is set only for a template.
func templatesOf(it *Item) *inventory.Templates {
	if it.IsPod() && it.isReplacedByChange() {
		if template := it.Workload.Template(); template != nil {
			return template.Templates
		}
	}
	return it.Templates
}
