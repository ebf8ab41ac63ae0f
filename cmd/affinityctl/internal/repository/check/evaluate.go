package check

import (
	"cmp"
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates one item as an object, and decides what to report if its Pods cannot be evaluated.
// evaluate_pod.go evaluates the Pods. Start at evaluate.
//
// There are two ways to report that something was not evaluated:
//   - An omission (addOmissions, notChecked) is a result with the verdict Unknown.
//   - A gap (addGap) is only a note at the end of the report, and changes no verdict.
//
// Report.cover is independent of both. It counts an object as evaluated or not evaluated in the summary.
//
// A deployer is an object that deploys others: an Argo CD Application or ApplicationSet, or a Flux Kustomization. An
// item is rendered if the objects that it deploys have been added to the input.

// checker evaluates items. It is safe for concurrent use, because all documents are loaded before
// the first evaluation.
type checker struct {
	*evaluate.Evaluator
	chartClass    *evaluate.Evaluator // applies Input.ChartClass; nil if that is empty
	in            *Input
	state         *state.State
	noteNamespace func(namespace string) // marks the namespace's Tenants as unread if the input lacks them; call before evaluating
	assumed       map[string]bool        // the namespaces that are not in the input; see assumeNamespaces
	granted       map[string]bool        // the namespaces that are assumed to allow ChartClass; see grantExclusiveClass
	values        valuesSources
	owners        *ownerIndex
	installed     map[types.NamespacedName]bool // the releases whose objects are in the input

	readableOwners *KindPredictor // nil if Input.ReadableOwners is
}

// evaluate returns the results of an item, with its warnings and notes. It evaluates the object itself first, and
// then each of its Pod templates.
func (c *checker) evaluate(ctx context.Context, item *Item) (*Report, error) {
	object := item.document.Object
	c.noteNamespace(object.Namespace)

	report := &Report{}
	if item.invalid {
		report.addOmissions(item, item.omissions)
		return report, nil
	}
	if rejected := c.addUnreadableKind(ctx, report, item); rejected {
		return report, nil
	}

	verdict, err := c.evaluateResource(ctx, &item.document)
	switch {
	case err == nil:
		c.addObject(ctx, report, item, verdict)
	// The user did not name this file, so an error in it becomes a result and the check continues.
	case item.Discovered:
		report.addOmissions(item, []Omission{*invalidInput(err)})
	default:
		return nil, err
	}
	c.waiveExcluded(report, item)

	if object.Release != nil && object.Release.Remote {
		report.addGap(gapRemote, "HelmRelease "+object.Namespace+"/"+object.Name)
		report.markNotEvaluated(inventory.ObjectOf(&item.document), releases)
	}
	if item.keepsGiven { // it got labels or annotations from its copy in the cluster's export
		report.addGap(gapKept, object.Kind+" "+object.Name)
	}

	// The misspelled keys of workloads, owned objects and Namespaces are reported with their verdicts.
	isWorkload := len(item.requests) > 0 // it has one admission request for each Pod template
	if !isWorkload && len(object.Owners) == 0 && object.GroupKind != state.Namespace {
		for _, warning := range KeyWarnings(object) {
			report.Warn(warning)
		}
	}

	for _, request := range item.requests {
		// The report covers only this item, and a result for the object itself is added before any for its Pods.
		// Such a result, for example an omission, replaces the results of the Pod templates.
		hasObjectResult := len(report.Results) > 0 && !report.Results[0].isPod
		if hasObjectResult {
			break
		}
		c.addPod(ctx, report, item, request)
	}
	return report, nil
}

// addObject adds the results for the object itself, as opposed to its Pod templates. The verdict is that
// of evaluateResource, and may be nil.
//
// The order of the cases matters. A verdict that rejects the object comes before its omissions, because the object
// would deploy nothing. The omissions come before a verdict that admits it, which would hide that some Pods were not
// checked.
func (c *checker) addObject(ctx context.Context, report *Report, item *Item, verdict *review.Verdict) {
	object := item.document.Object
	switch {
	case item.derived: // it is in no file, so it gets no result
		return
	case item.argo != nil || object.GroupKind == FluxKustomization:
		c.addDeployer(report, item)
	case verdict != nil && !verdict.Admits():
		// The object may be valid once a variable in it has its value.
		if omission := placeholderInObject(&item.document); omission != nil {
			report.addOmissions(item, []Omission{*omission})
		} else {
			report.Add(item.result(nil, verdict))
		}
	case len(item.omissions) > 0:
		report.addOmissions(item, slices.Concat(item.omissions, item.missingChart))
	case verdict != nil && c.isUnrendered(item):
		report.addUnrendered(item)
	case verdict != nil:
		report.Add(item.result(nil, verdict))
	case item.unknownKind && !c.isExcluded(object.Namespace):
		c.addUnknownKind(ctx, report, item)
	}
}

// isExcluded reports whether the API server never calls the webhook for a namespace. The second test uses only the
// name, so it also works for a namespace that is not in the input.
func (c *checker) isExcluded(namespace string) bool {
	return c.IsExcluded(namespace) || c.in.Rules.Scope.Excludes(namespace, nil)
}

// notGoverned returns the verdict that replaces v in an excluded namespace.
func notGoverned(v *review.Verdict) review.Verdict {
	return review.Verdict{
		Kind:   review.NotGoverned,
		Reason: review.NoClass,
		Facts:  review.Facts{Subject: v.Facts.Subject, Sources: v.Facts.Sources},
	}
}

// isUnrendered reports whether the item is a release or an application whose objects are not in the
// input. A release that deploys to another cluster has none here.
func (c *checker) isUnrendered(item *Item) bool {
	object := item.document.Object
	remote := object.Release != nil && object.Release.Remote // an application has no Release
	if !item.InstallsChart() || item.rendered || remote {
		return false
	}
	hasWorkloadsInInput := c.installed[types.NamespacedName{Namespace: object.Namespace, Name: object.Name}]
	return !hasWorkloadsInInput
}

// addUnrendered reports an admitted release whose chart was not rendered. It is Unknown even if no class applies to the
// release, because its Pods may name one, or tolerate reserved nodes.
func (r *Report) addUnrendered(item *Item) {
	omissions := item.missingChart
	if len(omissions) == 0 {
		omissions = []Omission{*Omit(MissingChart, "its chart was not rendered; pass the directory that contains the chart with --charts DIR")}
	}
	r.addOmissions(item, omissions)
}

// addDeployer reports what was not rendered of an Application, an ApplicationSet or a Flux Kustomization.
func (c *checker) addDeployer(report *Report, item *Item) {
	object := inventory.ObjectOf(&item.document)
	report.cover(object, categoryOf(object), item.rendered && len(item.omissions) == 0)
	if item.argo != nil {
		c.addArgoItem(report, item)
	}

	omissions := item.omissions
	if !item.rendered {
		notFollowed := Omit(RemoteSource, "its source was not followed; pass this object and the root of its repository with -f")
		omissions = append(slices.Clone(omissions), *notFollowed)
	}
	report.addOmissions(item, omissions)
}

func (r *Report) addOmissions(item *Item, omissions []Omission) {
	for _, omission := range mergeOmissions(omissions) {
		r.Add(item.notChecked("", &omission))
	}
}

// addUnknownKind reports a custom resource whose Pod templates are unknown. Its real Pods cannot be evaluated, so a
// Pod without constraints stands in for them. The object is Unknown in these cases, and otherwise only a gap:
//  1. It appears to create Pods and selects nodes itself, which injection cannot override.
//  2. It appears to create Pods, and their verdict may depend on the unknown template.
//  3. It has a class annotation or tolerations that would get a Pod denied.
func (c *checker) addUnknownKind(ctx context.Context, report *Report, item *Item) {
	object := item.document.Object
	note := gapUnknownKinds

	// A sign is a field which suggests that the object creates Pods. A certain sign is a Pod field such as
	// containers. A weak sign is a field such as image or replicas.
	sign := item.podField
	hasWeakSign := !sign.certain && sign.path != ""
	if sign.certain || hasWeakSign {
		blankPod := &review.Request{Namespace: object.Namespace, Template: &review.Template{Owner: object, Path: "spec"}}
		blank := c.podVerdict(ctx, report, item, blankPod)

		// A weak sign counts only if the blank Pod has a problem: a denial, an unknown verdict, or a violation that
		// the mode tolerates.
		signCounts := sign.certain || blank.HasViolation() || !blank.Admits()

		// Injection gives the Pods their class whatever their template is.
		injected := blank.Admits() && blank.Facts.Injection != nil
		// No class applies to the blank Pod, but the real template may name one. With --inject, that class would be
		// injected too. Only the flag counts here, although a namespace or a release can also turn on injection.
		wouldBeInjected := c.in.Inject && blank.Kind == review.NotGoverned
		isCoveredByInjection := injected || wouldBeInjected

		// Cases 1 and 2.
		dependsOnTemplate := signCounts && !isCoveredByInjection
		if sign.selectsNodes || dependsOnTemplate {
			report.Add(item.notChecked(sign.path, item.unknownWorkload()))
			return
		}

		report.markNotEvaluated(inventory.ObjectOf(&item.document), workloads)
		if injected {
			note = gapInjectedKinds
		}
	}

	// Case 3.
	if denied := c.findDeniedSetting(ctx, report, item); denied != nil {
		report.Add(*denied)
		return
	}
	report.addGap(note, object.GroupKind.String())
}

// installedReleases returns the releases whose workloads are among the items, according to the Flux labels of those
// workloads. Such a release needs no rendering.
func installedReleases(items []Item) map[types.NamespacedName]bool {
	releases := map[types.NamespacedName]bool{}
	for i := range items {
		object := items[i].document.Object
		if name := object.Labels[lineage.LabelFluxName]; name != "" && len(items[i].requests) > 0 {
			namespace := cmp.Or(object.Labels[lineage.LabelFluxNamespace], object.Namespace)
			releases[types.NamespacedName{Namespace: namespace, Name: name}] = true
		}
	}
	return releases
}
