package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates one item, and decides what to report if its Pods cannot be evaluated.

// checker evaluates items. It is safe for concurrent use, because all documents are loaded before
// the first evaluation.
type checker struct {
	*audit.Evaluator
	chartClass    *audit.Evaluator // applies Input.ChartClass; nil if that is empty
	in            *Input
	state         *state.State
	noteNamespace func(namespace string) // marks the namespace's Tenants as unread if the input lacks them; call before evaluating
	assumed       map[string]bool        // the result of assumeNamespaces
	granted       map[string]bool        // the result of grantExclusiveClass
	values        valuesSources
	owners        *ownerIndex
	installed     map[types.NamespacedName]bool // the releases whose objects are in the input
}

// evaluate returns the results of an item, and what else the user should know about it.
func (c *checker) evaluate(ctx context.Context, item *Item) (*Report, error) {
	object, report := item.document.Object, &Report{}
	c.noteNamespace(object.Namespace)
	if item.invalid {
		report.addOmissions(item, item.omissions)
		return report, nil
	}
	verdict, ok, err := c.evaluateResource(ctx, &item.document)
	var unknownValue *Omission
	if ok && !verdict.Admits() {
		unknownValue = placeholderInObject(&item.document)
	}
	switch {
	case err != nil && item.Discovered:
		report.addOmissions(item, []Omission{*invalidInput(err)})
	case err != nil:
		return nil, err
	case item.derived:
	case item.argo != nil || object.GroupKind == FluxKustomization:
		c.addDeployer(report, item)
	case unknownValue != nil:
		report.addOmissions(item, []Omission{*unknownValue})
	case len(item.omissions) > 0 && (!ok || verdict.Admits()):
		report.addOmissions(item, slices.Concat(item.omissions, item.missingChart))
	case ok && verdict.Admits() && c.isUnrendered(item):
		c.addUnrendered(report, item, verdict)
	case ok:
		report.Add(item.result(nil, verdict))
	case item.unknownKind && !c.isExcluded(object.Namespace):
		c.addUnknownKind(ctx, report, item)
	}
	c.waiveExcluded(report, item)
	if object.Release != nil && object.Release.Remote {
		report.addGap(gapRemote, "HelmRelease "+object.Namespace+"/"+object.Name)
		report.cover(audit.ObjectOf(&item.document), releases, false)
	}
	if item.keepsGiven {
		report.addGap(gapKept, object.Kind+" "+object.Name)
	}
	if len(item.requests) == 0 && len(object.Owners) == 0 && object.GroupKind != state.Namespace { // the others are reported with their verdict
		for _, warning := range KeyWarnings(object) {
			report.Warn(warning)
		}
	}
	for _, request := range item.requests {
		if len(report.Results) > 0 && !report.Results[0].isPod {
			break // the object is reported as a whole
		}
		c.addPod(ctx, report, item, request)
	}
	return report, nil
}

// verdict returns the verdict on a Pod. If its release does not give it Input.ChartClass, that class is
// applied as Input.Class would be, with a warning that a cluster would not do so.
func (c *checker) verdict(ctx context.Context, report *Report, item *Item, request *review.Request) review.Verdict {
	v := c.Verdict(ctx, request)
	if c.isExcluded(request.Namespace) {
		report.addGap(gapExcluded, request.Namespace)
		return notGoverned(&v)
	}
	if c.granted[request.Namespace] {
		report.addGap(gapGranted, request.Namespace)
	}
	missesRelease := v.Reason == review.NoRelease || c.chartClass != nil && v.Facts.Release == nil && !slices.Contains(v.Facts.Classes, c.in.ChartClass)
	if item.FromRelease && missesRelease {
		report.Warn(outsideReleaseWarning(&item.document))
	}
	if c.chartClass == nil || slices.Contains(v.Facts.Classes, c.in.ChartClass) {
		return v
	}
	return c.chartClass.Verdict(ctx, request)
}

// isExcluded reports whether the API server never calls the webhook for a namespace, which need not be in
// the input.
func (c *checker) isExcluded(namespace string) bool {
	return c.Never(namespace) || c.in.Rules.Scope.Excludes(namespace, nil)
}

func notGoverned(v *review.Verdict) review.Verdict {
	return review.Verdict{Kind: review.NotGoverned, Reason: review.NoClass, Facts: review.Facts{Subject: v.Facts.Subject, Sources: v.Facts.Sources}}
}

// outsideReleaseWarning describes an object of a chart that the class of its release does not reach.
func outsideReleaseWarning(d *manifest.Document) string {
	title := objectTitle(&Result{Object: audit.ObjectOf(d)})
	if d.Object.Labels[lineage.LabelFluxName] == "" {
		return title + " is a hook, so with postRenderStrategy nohooks the release's class does not apply to it; annotate the hook, or use another strategy"
	}
	return title + " is outside the namespace of its release, so in a cluster the release's class does not apply to it; " +
		"set the release's namespace with -n, or annotate the object"
}

// addPod adds the verdict on one Pod or Pod template.
func (c *checker) addPod(ctx context.Context, report *Report, item *Item, request *review.Request) {
	verdict := c.verdict(ctx, report, item, request)
	c.checkOS(item, request, &verdict)
	result := item.result(request.Template, &verdict)
	if verdict.Admits() {
		result = *cmp.Or(c.findDeniedTolerations(ctx, report, item, request), &result)
	}
	if c.in.Class+c.in.ChartClass == "" && verdict.Admits() && strings.ContainsAny(request.Namespace, "${") {
		result = item.notChecked("metadata.namespace", &Omission{
			Cause: MissingVariable, Detail: "metadata.namespace is a placeholder, so the rules of its namespace are unknown", Fix: VariableFix,
		})
	}
	if verdict.Kind == review.Denied || verdict.Kind == review.Unknown && len(item.Variables) > 0 {
		if unknownValue := placeholderInPod(item, request, result.Violations, verdict.Facts.Classes); unknownValue != nil {
			result = item.notChecked(result.Path, unknownValue)
		}
	}
	if item.workloadRef.Name != "" && result.Message != "" {
		where := "; the template is in " + item.workloadRef.String()
		result.Message, result.Problem = result.Message+where, result.Problem+where
		for i := range result.Fixes {
			if f := &result.Fixes[i]; strings.HasPrefix(f.Field, request.Template.Path) {
				f.Object.Group, f.Object.Kind, f.Object.Name = item.workloadRef.Group, item.workloadRef.Kind, item.workloadRef.Name
			}
		}
	}
	isPerNode := item.document.Object.Kind == "DaemonSet" || workload.IsPerNodeKind(item.document.Object.GroupKind)
	result.isPod, result.Pinned = true, isPerNode || request.Pod.Spec.NodeName != ""
	report.Add(result)

	for _, warning := range podKeyWarnings(result.Object, &verdict) {
		report.Warn(warning)
	}
	if c.assumed[request.Namespace] {
		report.Warn(fmt.Sprintf("Namespace %s is not in the input, so it is checked as a new namespace without labels", request.Namespace))
	}
	_, inInput := state.Object[*corev1.Namespace](c.state, state.Namespace, types.NamespacedName{Name: request.Namespace})
	if _, governed := c.state.Policy().Namespace(request.Namespace); inInput && !governed && !c.isExcluded(request.Namespace) {
		if len(verdict.Facts.Sources) > 0 {
			report.Warn(ungovernedWarning(request.Namespace))
		} else if verdict.Facts.Injection != nil && !c.in.Inject {
			report.Warn(uninjectedWarning(request.Namespace))
		}
	}
	if c.lacksSoftConstraints(request, &verdict) {
		report.addGap(gapSoftConstraints, objectTitle(&result))
	}
}

// lacksSoftConstraints reports whether an admitted Pod goes without the preferences or the topology
// spread of its classes, which the server does not enforce.
func (c *checker) lacksSoftConstraints(request *review.Request, verdict *review.Verdict) bool {
	if verdict.Reason != review.ContractKept || verdict.Facts.Injection != nil || request.Template == nil ||
		request.Template.Fields != nil || request.Template.Owner.Kind == "DaemonSet" {
		return false
	}
	pod := &corev1.Pod{Spec: request.Pod.Spec.PodSpec()}
	pod.Spec.TopologySpreadConstraints = request.Pod.Spec.TopologySpreadConstraints
	pod.OwnerReferences = []metav1.OwnerReference{{Kind: request.Template.Owner.Kind, Name: request.Template.Owner.Name, Controller: new(true)}}
	return slices.ContainsFunc(verdict.Facts.Classes, func(name string) bool {
		class, err := c.state.Policy().Class(name)
		if err != nil {
			return false
		}
		missing, err := affinityclass.Inject(pod, class)
		return err == nil && missing != nil && len(missing.Preferred)+len(missing.TopologySpread) > 0
	})
}

// isUnrendered reports whether the item is a release or an application whose objects are not in the
// input. A release that deploys to another cluster has none here.
func (c *checker) isUnrendered(item *Item) bool {
	object := item.document.Object
	remote := object.Release != nil && object.Release.Remote // an application has no Release
	return item.InstallsChart() && !item.rendered && !remote && !c.installed[types.NamespacedName{Namespace: object.Namespace, Name: object.Name}]
}

// addUnrendered adds the result of an admitted release whose chart was not rendered. It is Unknown if
// the user asked about the Pods of a class, or for strictness.
func (c *checker) addUnrendered(report *Report, item *Item, verdict *review.Verdict) {
	result := item.result(nil, verdict)
	object := item.document.Object
	target := object.Namespace
	if object.Release != nil {
		target = cmp.Or(object.Release.TargetNamespace, target)
	}
	tenancy := c.state.Policy().Tenancy(target)
	governed := result.Class != "" || tenancy.Restricted || tenancy.Default != "" || c.state.Policy().Tenancy(object.Namespace).Restricted
	switch {
	case c.in.Class != "" || governed && c.in.Strict:
		why := item.missingChart
		if len(why) == 0 {
			why = []Omission{*Omit(MissingChart, "its chart was not rendered; pass the directory that contains the chart with --charts DIR")}
		}
		report.addOmissions(item, why)
		return
	case governed:
		report.addGap(gapUnrendered, objectTitle(&result))
	}
	report.Add(result)
	report.cover(result.Object, releases, false)
}

// addDeployer reports what was not rendered of an Application, an ApplicationSet or a Flux Kustomization.
// Like an unrendered chart, a source that needs a download is Unknown only if the user asked about a
// class or for strictness.
func (c *checker) addDeployer(report *Report, item *Item) {
	object, omissions := audit.ObjectOf(&item.document), item.omissions
	title, isFlux := objectTitle(&Result{Object: object}), item.argo == nil
	report.cover(object, categoryOf(object), item.rendered && len(omissions) == 0)
	if !isFlux {
		c.addArgoItem(report, item)
	}
	switch {
	case item.rendered:
	case isFlux && !c.in.Strict:
		report.addGap(gapDeployers, title)
	default:
		omissions = append(slices.Clone(omissions), *Omit(RemoteSource, "its source was not followed; pass this object and the root of its repository with -f"))
	}
	for _, omission := range mergeOmissions(omissions) {
		if omission.Cause.needsDownload() && c.in.Class+c.in.ChartClass == "" && !c.in.Strict {
			report.addGap(gap("NAMES: not checked: "+omission.Error()), title)
		} else {
			report.Add(item.notChecked("", &omission))
		}
	}
}

func (r *Report) addOmissions(item *Item, omissions []Omission) {
	for _, omission := range mergeOmissions(omissions) {
		r.Add(item.notChecked("", &omission))
	}
}

// addUnknownKind reports a custom resource whose Pod templates are unknown. It is Unknown if it appears
// to create Pods that could be denied. A Pod without constraints stands in for them.
func (c *checker) addUnknownKind(ctx context.Context, report *Report, item *Item) {
	object := item.document.Object
	field, note := item.podField, gapUnknownKinds
	if field.certain || field.path != "" {
		blank := c.verdict(ctx, report, item, &review.Request{Namespace: object.Namespace, Template: &review.Template{Owner: object, Path: "spec"}})
		injected := blank.Admits() && blank.Facts.Injection != nil
		noClassToInject := c.in.Inject && blank.Kind == review.NotGoverned
		if field.selectsNodes || !injected && !noClassToInject && (field.certain || blank.Wrong() || !blank.Admits()) {
			report.Add(item.notChecked(field.path, item.unknownWorkload()))
			return
		}
		report.cover(audit.ObjectOf(&item.document), workloads, false)
		if injected {
			note = gapInjectedKinds
		}
	}
	if denied := c.findDeniedSetting(ctx, report, item); denied != nil {
		report.Add(*denied)
		return
	}
	report.addGap(note, object.GroupKind.String())
}

// installedReleases returns the releases that the Flux labels of the items name.
func installedReleases(items []Item) map[types.NamespacedName]bool {
	releases := map[types.NamespacedName]bool{}
	for i := range items {
		labels := items[i].document.Object.Labels
		if name := labels[lineage.LabelFluxName]; name != "" && len(items[i].requests) > 0 {
			releases[types.NamespacedName{Namespace: labels[lineage.LabelFluxNamespace], Name: name}] = true
		}
	}
	return releases
}
