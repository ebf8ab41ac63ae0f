package why

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file turns the scan of a namespace into the items and problems of one object. There are two entry points:
// explainNamed for a Pod or workload, and explainDescendants for an object without a Pod template, such as a
// release.
//
// Both scan whole namespaces, and then pick from the scan:
//   - The items: an audit.Standing is the scan's result for one Pod or Pod template, and itemOf converts it.
//   - The problems: the set named explained collects the objects that the report is about. addProblems keeps the
//     findings about those objects, so it must run after addDescendants has added to the set.

// isTemplate reports whether a result of the scan is about a Pod template, and not about a Pod.
func isTemplate(s *audit.Standing) bool { return s.Path != "" }

// explainNamed explains an existing Pod or workload. It also reports the problems that the workload's template does
// not show, such as an older ReplicaSet whose Pods are denied. A kind that cannot be listed causes only a note,
// because the named object gets a verdict without it.
func (e *explainer) explainNamed(report *Report, d *manifest.Document) error {
	if err := e.loadNamespace(report, d.Object.Namespace); err != nil {
		return err
	}
	e.limitDryRuns(d.Object)
	scan, err := e.scan()
	if err != nil {
		return err
	}

	tree := e.ownerTreeOf(scan)
	explained := map[audit.Object]bool{}
	for _, s := range scan.Standings {
		if s.Object.Kind != d.Object.Kind || s.Object.Name != d.Object.Name {
			continue
		}
		// Two API groups can have kinds of the same name.
		if schema.FromAPIVersionAndKind(s.Object.APIVersion, s.Object.Kind).Group != d.Object.Group {
			continue
		}
		item := e.itemOf(s)
		item.observe(s, tree.below[item.Object])
		report.Items = append(report.Items, item)
		explained[s.Object] = true
	}

	// The scan lacks an object that has finished, one that is represented by its controller, and one whose kind
	// could not be listed. Scan such an object alone.
	isMissingFromScan := len(explained) == 0
	if isMissingFromScan {
		if _, err := e.addItems(report, d); err != nil {
			return err
		}
		report.useRecordsOf(scan)
	}
	explained[audit.ObjectOf(d)] = true

	if d.Object.GroupKind != state.Pod {
		const noteUnknownOwners = false // the named object has its own verdict, even if a descendant is missed
		e.addDescendants(report, tree, d.Object, explained, noteUnknownOwners)
	}
	report.addUnread(scan)
	const noRelease = ""
	report.addProblems(scan, explained, noRelease)
	return nil
}

// useRecordsOf replaces the workload record of each item that was scanned alone with the record from the scan of its
// namespace, which includes the workload's other Pods and templates. A denied item, such as an old ReplicaSet, keeps
// its own record, because the workload as a whole may have no problem.
func (r *Report) useRecordsOf(scan *audit.Scan) {
	for n := range r.Items {
		item := &r.Items[n]
		at := slices.IndexFunc(scan.Workloads, func(w *audit.WorkloadRecord) bool { return w.Object == item.Record.Object })
		if at >= 0 && item.Verdict != review.Denied {
			item.Record = scan.Workloads[at]
		}
	}
}

// limitDryRuns restricts the dry runs of the next scan to an object, its owners and the workloads that it owns. A
// dry run sends a workload's next Pod to the API server, to see what other admission plugins do to it.
func (e *explainer) limitDryRuns(named *lineage.Object) {
	related := map[lineagecmd.ObjectName]bool{lineagecmd.NameOf(named): true}
	for _, branch := range e.trace(named).Branches {
		for _, hop := range branch.Hops {
			related[hop.ObjectName] = true
		}
	}

	e.inventory.NeedsDryRun = func(workload *lineage.Object) bool {
		isNamed := func(owner metav1.OwnerReference) bool { return owner.UID == named.UID }
		return related[lineagecmd.NameOf(workload)] || slices.ContainsFunc(workload.Owners, isNamed)
	}
}

// scan scans the loaded namespaces.
func (e *explainer) scan() (*audit.Scan, error) {
	scan, err := e.inventory.Scan(e.ctx, e.inventory.Evaluator)
	if err != nil {
		return nil, exit.Unavailable(err)
	}
	return scan, nil
}

// addUnread adds a note for each input that a scan could not read, except those that are in r.Notes or in
// noted. For a Forbidden error it also records the resource, whether or not it adds a note.
func (r *Report) addUnread(scan *audit.Scan, noted ...string) {
	for _, err := range scan.Unread {
		if !slices.Contains(noted, err.Error()) && !slices.Contains(r.Notes, err.Error()) {
			r.Notes = append(r.Notes, err.Error())
		}
		if apierrors.IsForbidden(err) {
			r.forbidden[err.Error()] = source.UnavailableResource(err)
		}
	}
}

// loadTargets loads and returns the namespaces that can contain descendants of an object: its own, and
// the target namespaces of the releases that may belong to it. For a cluster-scoped object, it starts with the
// selected namespace.
func (e *explainer) loadTargets(report *Report, ancestor *lineage.Object) ([]string, error) {
	namespaces := []string{cmp.Or(ancestor.Namespace, e.inventory.Namespace())}
	for i := 0; i < len(namespaces); i++ { // the list grows in the loop
		if err := e.loadNamespace(report, namespaces[i]); err != nil {
			return nil, err
		}
		// If the releases could not be listed, their target namespaces are missed. Despite its name, Unread is not a
		// query: it adds a note about that to the scan. A snapshot gets no note, because there an unread kind only
		// means that the files contain no object of that kind.
		readsCluster := e.inventory.Snapshot == nil
		if readsCluster {
			e.inventory.Unread(namespaces[i], state.HelmRelease)
		}

		releases := e.inventory.State().Releases().Releases(namespaces[i : i+1])
		namespaces = lineagecmd.AppendTargets(namespaces, releases, ancestor, e.trace)
	}
	return namespaces, nil
}

// explainDescendants explains the workloads, operator resources and Pods whose lineage passes through
// an object, such as a release or an application.
func (e *explainer) explainDescendants(report *Report, ancestor *lineage.Object) error {
	namespaces, err := e.loadTargets(report, ancestor)
	if err != nil {
		return err
	}

	release := ""
	if ancestor.GroupKind == lineage.HelmRelease {
		release = ancestor.Namespace + "/" + ancestor.Name
		e.inventory.ExtraReleases = []*lineage.Object{ancestor}
		e.noteReleaseClass(report, ancestor)
	}

	unevaluated := e.inventory.Notes()
	for _, note := range unevaluated {
		report.noteUnevaluated(note)
	}

	scan, err := e.scan()
	if err != nil {
		return err
	}
	report.addUnread(scan, unevaluated...)

	explained := map[audit.Object]bool{}
	const noteUnknownOwners = true // the descendants are the whole report, so a missed one makes it incomplete
	e.addDescendants(report, e.ownerTreeOf(scan), ancestor, explained, noteUnknownOwners)
	report.addProblems(scan, explained, release)

	switch {
	case len(report.Items) > 0:
		return nil
	case ancestor.Namespace == "" && !report.partial:
		return fmt.Errorf("it owns no workload in namespace %s: %w", namespaces[0], audit.ErrNoPod)
	case report.partial:
		return exit.Unavailable(fmt.Errorf("could not determine which workloads belong to %s: %s", ancestor, output.Some(report.Notes, audit.Shown)))
	}
	report.Notes = append(report.Notes, fmt.Sprintf("no Pod, workload or operator resource in namespace %s belongs to %s", strings.Join(namespaces, ", "), ancestor))
	return nil
}

// addDescendants adds the objects whose lineage passes through ancestor to explained, and their items to the report.
// The objects that are in explained before the call get no further item.
//
// An object is controlled if the report has the template of one of its owners, as with the ReplicaSets and Pods of a Deployment.
// A controlled object gets an item only if it has a problem that the items of its owners do not show.
//
// An object whose owners could not be determined may be a descendant too. If noteUnknownOwners is set, the report
// lists such an object as not evaluated.
func (e *explainer) addDescendants(report *Report, tree *ownerTree, ancestor *lineage.Object, explained map[audit.Object]bool, noteUnknownOwners bool) {
	hadItem := maps.Clone(explained)
	controlled := tree.belowTemplates(report.Items, ancestor)

	for _, s := range tree.standings {
		if hadItem[s.Object] {
			continue
		}

		chain := tree.chains[s]
		switch {
		case lineagecmd.PassesThrough(chain, ancestor):
			explained[s.Object] = true
			item := e.itemOf(s)
			item.observe(s, tree.below[item.Object])
			item.controlled = controlled[s]
			if !item.controlled || report.showsNewProblem(&item) {
				report.Items = append(report.Items, item)
			}
		// Standings lists templates before Pods. The note on a template covers its Pods.
		case noteUnknownOwners && chain.Outcome == "Unknown" && (isTemplate(s) || !isTemplate(s.Workload.Standings[0])):
			report.noteUnevaluated(fmt.Sprintf("%s %s/%s, which may belong to it: %s", s.Object.Kind, s.Object.Namespace, s.Object.Name, chain.Why))
		}
	}
}

// itemOf converts the result for an existing Pod or template.
func (e *explainer) itemOf(s *audit.Standing) Item {
	shared, verdict := s.Review()
	request := new(*shared) // copy it before setting the name, because similar Pods share one request
	if request.Stored {     // the Pod exists
		request.Pod.Metadata.Name = s.Object.Name
	}

	// An outdated Pod violates its class, but its replacement would be admitted. Report the scan's verdict for
	// such a Pod, and not the denial.
	if s.Outdated && s.Verdict == review.Allowed && verdict.Kind == review.Denied {
		verdict = &review.Verdict{Kind: s.Verdict, Reason: s.Reason, Facts: verdict.Facts}
	}
	object := subjectOf(request)
	item := itemFromVerdict(lineagecmd.NameOf(object), request, verdict)

	// Whether the verdict is enforced in the object's namespace.
	evaluator := e.inventory.Evaluator
	st := e.inventory.State()
	_, item.Governed = evaluator.Mode(object.Namespace)
	_, isNamespaceKnown := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: object.Namespace})
	item.namespaceUnread = !isNamespaceKnown
	item.settingsUnread = e.settingsUnread
	clusterReservesNodes := st.Options().Scope.ReservedNodes != ""
	item.reservesNodes = clusterReservesNodes && !evaluator.Never(object.Namespace) // Never: the namespace is excluded
	item.ReservedNodes = verdict.Facts.ReservedNodesOnly

	// The details behind the verdict.
	item.Selector = e.describeSelectors(verdict.Facts.Classes)
	item.Lineage = e.trace(object)
	isPod := request.Template == nil
	if isPod {
		item.setLabelChanges(evaluator.Labels(e.ctx, request))
	}

	// What the scan adds to the verdict.
	item.Node = s.Node
	item.Outdated = s.Outdated
	item.Outside = s.Outside
	item.Record = s.Workload
	if item.Governed || item.ReservedNodes {
		item.Advice = s.Advice()
	}
	item.nodesUnread = st.Unread("", state.Node) != nil
	return item
}

// addProblems adds the findings about the explained objects and their releases. release is the release
// that the user named, as namespace/name, or "". addProblems also adds objects to explained.
func (r *Report) addProblems(scan *audit.Scan, explained map[audit.Object]bool, release string) {
	// An explained workload also explains those of its own objects that have a problem.
	for _, record := range scan.Workloads {
		for _, p := range record.Problems {
			for _, object := range p.Objects {
				if explained[record.Object] && record.Includes(object) {
					explained[object] = true
				}
			}
		}
	}

	for _, p := range slices.Concat(scan.Problems, scan.Notes) {
		p.Objects = r.relevantObjects(&p, explained, release)
		if len(p.Objects) > 0 {
			r.Problems = append(r.Problems, p)
		}
	}
}

// relevantObjects returns the objects of a problem that the report is about.
func (r *Report) relevantObjects(p *audit.Problem, explained map[audit.Object]bool, release string) []audit.Object {
	isAboutRelease := release != ""
	switch {
	case p.Objects[0].Kind == lineage.HelmRelease.Kind:
		hasItem := slices.ContainsFunc(r.Items, func(i Item) bool { return i.Release == p.Release() })
		if p.Release() == release || hasItem {
			return p.Objects
		}
		return nil
	case p.Reason == audit.NamespaceAnnotation:
		return p.Objects[:1] // the Namespace
	case p.Reason == audit.HookWithoutRelease && isAboutRelease: // the hook may belong to that release
		return p.Objects
	}
	return slices.DeleteFunc(slices.Clone(p.Objects), func(o audit.Object) bool { return !explained[o] })
}

// showsNewProblem reports whether the item of a controlled object shows a problem that no item of its
// owners does.
func (r *Report) showsNewProblem(item *Item) bool {
	for n := range r.Items {
		owner := &r.Items[n]
		if owner.isDeniedOrUnknown() && item.descendsFrom(owner) {
			return false
		}
	}
	return item.isDeniedOrUnknown() || item.Outside
}

func (i *Item) isDeniedOrUnknown() bool {
	return i.Verdict == review.Denied || i.Verdict == review.Unknown
}

// descendsFrom reports whether the object of another item is in the item's lineage.
func (i *Item) descendsFrom(owner *Item) bool {
	isOwner := func(hop lineagecmd.Hop) bool { return hop.ObjectName == owner.Object }
	return slices.ContainsFunc(i.Lineage.Branches, func(b lineagecmd.Branch) bool { return slices.ContainsFunc(b.Hops, isOwner) })
}

// noteReleaseClass adds a note if a release names no class, or has not received the class it names.
func (e *explainer) noteReleaseClass(report *Report, release *lineage.Object) {
	class := policy.OfRelease(release).Class
	switch {
	case class == "":
		report.Notes = append(report.Notes, release.String()+" names no AffinityClass")
	case policy.Underived(release):
		// The release names a class, but the webhook has not processed it. audit.Underived gives the reason.
		reason, _ := audit.Underived(e.inventory.State(), release)
		report.Notes = append(report.Notes, fmt.Sprintf("%s names AffinityClass %q but has not received it: %s; its Pods must still satisfy the class", release, class, reason))
	}
}
