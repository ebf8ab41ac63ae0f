package admit

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// findCurrentPod returns the first Pod that was built from the stored template of a built-in workload, or nil.
func findCurrentPod(in *inventory.Inventory, w *Workload) *Item {
	template := w.Template()
	if template == nil {
		return nil
	}
	for _, it := range w.Pods() {
		if it.AsStored().HasFullSpec() && in.HasStoredTemplate(it.Subject, template.TemplateOf) {
			return it
		}
	}
	return nil
}

// setReplacements sets the Replacement of each Item of a workload, which is what its next Pod is built from. A Pod stands
// for its own replacement, unless the current template replaces it. That is so if its revision is older, or if a dry run
// supersedes it.
//
// If that template is admitted, a replaced Pod that violates its class is only outdated, and no longer counts as denied.
// An unscheduled Pod stays denied, because it can still be scheduled outside its class.
func setReplacements(in *inventory.Inventory, w *Workload) {
	for _, it := range w.Items {
		if it.HasFullSpec() {
			it.Replacement = it
		}
	}

	template := w.topTemplate()
	if template == nil {
		return
	}
	t := template.TemplateOf
	isComplete := t.FullSpec != nil // no Pod can be built from the incomplete template of an operator's resource
	isAdmitted := !slices.ContainsFunc(w.Templates(), func(it *Item) bool { return it.TemplateOf == t && !it.Review.Verdict.Admits() })

	for _, pod := range w.Pods() {
		if pod.IsReplacedByChange() || pod.IsUndecodable() {
			continue
		}

		controllers := in.ControllersOf(pod.Subject)
		followsTemplate := !t.KeepsRevision(pod.Object.Name) && slices.Contains(controllers, t)
		isOlder := followsTemplate && inventory.IsOlder(pod.Request, controllers, t)
		if !isOlder && !pod.superseded {
			continue
		}

		if isComplete {
			pod.Replacement = template
			pod.older = isOlder
		}
		if isAdmitted && pod.IsScheduled() && ViolatesClass(pod.Verdict, pod.Reason) {
			pod.Effect = &Effect{Governed: true, Verdict: review.Allowed, Reason: review.ContractKept, Outdated: true, Injected: pod.Injected, Gated: pod.Gated}
		}
	}
}
