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

// linkReplacements sets the Replacement of each Item of a workload. A Pod stands for its own replacement unless
// it is stale, which means that its revision is older or that a dry run supersedes it. The current template
// replaces the stale Pods, and linkReplacements returns them.
func linkReplacements(in *inventory.Inventory, w *Workload) (stale []*Item) {
	for _, it := range w.Items {
		if it.HasFullSpec() {
			it.Replacement = it
		}
	}

	template := w.topTemplate()
	if template == nil {
		return nil
	}
	t := template.TemplateOf

	for _, it := range w.Pods() {
		if it.IsReplacedByChange() || it.IsUndecodable() {
			continue
		}

		controllers := in.ControllersOf(it.Subject)
		followsTemplate := !t.KeepsRevision(it.Object.Name) && slices.Contains(controllers, t)
		isOlder := followsTemplate && inventory.IsOlder(it.Request, controllers, t)
		if !isOlder && !it.superseded {
			continue
		}

		stale = append(stale, it)
		if t.FullSpec != nil { // no Pod can be built from the incomplete template of an operator's resource
			it.Replacement = template
			it.older = isOlder
		}
	}
	return stale
}

// admitOutdatedPods turns the denial of a stale Pod into an admission, if the template that replaces it is
// admitted. The Pod is then only outdated. An unscheduled Pod stays denied, because it can still be scheduled
// outside its class.
func admitOutdatedPods(w *Workload, stale []*Item) {
	if len(stale) == 0 {
		return
	}

	t := w.topTemplate().TemplateOf // linkReplacements finds stale Pods only if there is such a template
	isDeniedTemplate := func(it *Item) bool { return it.TemplateOf == t && !it.Review.Verdict.Admits() }
	if slices.ContainsFunc(w.Items, isDeniedTemplate) {
		return
	}

	for _, it := range stale {
		if it.IsScheduled() && ViolatesClass(it.Verdict, it.Reason) {
			it.Effect = &Effect{Governed: true, Verdict: review.Allowed, Reason: review.ContractKept, Outdated: true, Injected: it.Injected, Gated: it.Gated}
		}
	}
}
