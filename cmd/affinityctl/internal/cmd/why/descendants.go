package why

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// explainDescendants explains the workloads, operator resources and Pods whose lineage passes through
// an object, such as a release or an application.
func (e *explainer) explainDescendants(report *Report, ancestor *lineage.Object) error {
	running, err := e.inventory.running(e.ctx, ancestor)
	if err != nil {
		return err
	}
	for _, each := range running.unlisted {
		report.noteUnevaluated(each.Error())
	}
	var workloads, pods []*manifest.Document
	for _, namespace := range running.namespaces {
		for _, kind := range append(e.stored.WorkloadKinds(), state.Pod) {
			for _, d := range running.objects[kind] {
				switch {
				case d.Object.Namespace != namespace:
				case kind == state.Pod:
					pods = append(pods, d)
				default:
					workloads = append(workloads, d)
				}
			}
		}
	}
	for _, d := range slices.Concat(workloads, pods) {
		if err := e.explainIfDescendant(report, ancestor, d); err != nil {
			return err
		}
	}
	if ancestor.GroupKind == lineage.HelmRelease {
		e.noteReleaseClass(report, ancestor)
		if e.loadNamespace(report, ancestor.Namespace) == nil {
			e.releases[ancestor.String()] = checkedRelease{ancestor, !report.partial}
		}
	}
	switch {
	case len(report.Items) > 0:
		return nil
	case report.partial:
		return exit.Unavailable(fmt.Errorf("could not determine which workloads belong to %s: %s", ancestor, output.Some(report.Notes, audit.Shown)))
	}
	report.Notes = append(report.Notes, fmt.Sprintf("no Pod, workload or operator resource in namespace %s belongs to %s", strings.Join(running.namespaces, ", "), ancestor))
	return nil
}

// explainControlled adds what the template of a workload does not show, such as an older ReplicaSet
// whose Pods are denied. The workload has its verdict, so a failure to list is only a note.
func (e *explainer) explainControlled(report *Report, workload *lineage.Object) {
	for _, kind := range []schema.GroupKind{{Group: "apps", Kind: "StatefulSet"}, {Group: "apps", Kind: "ReplicaSet"}, {Group: "batch", Kind: "Job"}, state.Pod} {
		if workload.Group == "apps" && kind.Kind != "ReplicaSet" && kind != state.Pod {
			continue
		}
		err := e.stored.Objects().List(e.ctx, kind, workload.Namespace, func(d *manifest.Document) error {
			if !e.stored.Templates(d).Controlled() || lineagecmd.NameOf(d.Object) == lineagecmd.NameOf(workload) {
				return nil
			}
			return e.explainIfDescendant(report, workload, d)
		})
		if err != nil {
			report.Notes = append(report.Notes, fmt.Sprintf("its %ss were not checked: %v", kind.Kind, err))
		}
	}
}

// explainIfDescendant evaluates d if its lineage passes through ancestor. An object with a controller
// gets an item only if it has a problem that its controller's item does not show.
func (e *explainer) explainIfDescendant(report *Report, ancestor *lineage.Object, d *manifest.Document) error {
	controlled := e.stored.Templates(d).Controlled()
	switch chain := e.inventory.trace(e.ctx, d.Object); {
	case chain.Outcome == "Unmanaged" && ancestor.GroupKind == lineage.HelmRelease:
		_, err := e.explainStored(report, d, false) // it may belong to the release without a link to it
		e.strays[audit.ObjectOf(d)] = true
		return err
	case !lineagecmd.PassesThrough(chain, ancestor):
		if chain.Outcome == "Unknown" && !controlled {
			report.noteUnevaluated(fmt.Sprintf("%s, which may belong to it: %s", d.Object, chain.Why))
		}
		return nil
	}
	items, err := e.explainStored(report, d, false)
	for i := range items {
		if items[i].controlled = controlled; !controlled || report.isNews(&items[i]) {
			report.Items = append(report.Items, items[i])
		}
	}
	return err
}

// isNews reports whether the item of a controlled object shows a problem that no item of its owners
// does.
func (r *Report) isNews(item *Item) bool {
	refused := func(i *Item) bool { return i.Verdict == review.Denied || i.Verdict == review.Unknown }
	for n := range r.Items {
		if owner := &r.Items[n]; refused(owner) && slices.ContainsFunc(item.Lineage.Branches, func(b lineagecmd.Branch) bool {
			return slices.ContainsFunc(b.Hops, func(hop lineagecmd.Hop) bool { return hop.ObjectName == owner.Object })
		}) {
			return false
		}
	}
	return refused(item) || item.Outside
}

// noteReleaseClass adds a note if a release names no class, or has not received the class it names.
func (e *explainer) noteReleaseClass(report *Report, release *lineage.Object) {
	class := policy.OfRelease(release).Class
	switch {
	case class == "":
		report.Notes = append(report.Notes, release.String()+" names no AffinityClass")
	case policy.Underived(release) && e.loadNamespace(report, release.Namespace) == nil:
		reason, _ := audit.Underived(e.inventory.policies(), release)
		report.Notes = append(report.Notes, fmt.Sprintf("%s names AffinityClass %q but has not received it: %s; its Pods must still satisfy the class", release, class, reason))
	}
}
