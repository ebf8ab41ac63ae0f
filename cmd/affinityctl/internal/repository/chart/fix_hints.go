package chart

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	helmchart "helm.sh/helm/v4/pkg/chart/v2"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file points each violation at the chart template that caused it, and suggests a fix.
//
// The delivery of a release is the way in which its class reaches the chart's Pods:
//   - as the value _scheduling, which a template renders with a helper from the library chart cozy-lib;
//   - in the chart's own values, such as nodeSelector;
//   - through a post renderer; or
//   - by injection into each Pod at admission.
//
// Trace is the entry point. It calls fixHint, which uses the first of these that applies:
//   - contradictionHint: the Pod's own constraints contradict the class.
//   - deliveryHint: the class does not reach the template.
//   - includeHint: the template receives the class, but does not render it.
//
// A result is Pinned if injection does not give its Pod the class of the release, as for a node agent.

// Trace rewrites the source positions of this chart's results from rendered lines to template lines.
// For each result with violations it also sets a hint on how to fix the chart. It renders the chart
// once more.
func (c *Chart) Trace(templates []Template, results []*check.Result) {
	if len(results) == 0 {
		return
	}

	lines := c.Lines(templates)
	for _, r := range results {
		at := slices.IndexFunc(templates, func(t Template) bool { return t.File == r.Source.File })
		if at < 0 {
			continue
		}
		template := &templates[at]

		// A violation points at the Pod spec, and any other result at the whole object.
		found := region{from: r.Source.Line, to: max(r.Source.Line, r.Source.End)}
		hasViolations := len(r.Violations) > 0
		if hasViolations {
			found = template.locate(found.from, found.to, includePath(r))
		}
		r.Source.Line, r.Source.End = lines[template.File].Region(found.from, found.to)

		if hasViolations {
			c.addHint(template, r, found)
		}
		r.Source.File = stripInstallNumber(template.File)
	}
}

// addHint sets the FixHint of a result with violations, and makes it the first fix if it is the better one.
// found is the region of the Pod spec in the rendered template.
func (c *Chart) addHint(t *Template, r *check.Result, found region) {
	// Add the scheduling fields that the source of the template has. The rendered text may lack them, for example if
	// their values are empty.
	found.values = c.sourceSchedulingFields(t, r.Source.Line, found)
	found.fields = slices.AppendSeq(found.fields, maps.Keys(found.values))

	hint, needsLibrary := c.fixHint(t, r, found)
	r.FixHint = hint
	if hint == "" || !c.prefersHint(t, r) {
		return
	}
	if !needsLibrary {
		r.PreferFix(hint)
		return
	}

	// The hint needs a new dependency, which is a large change, so it does not become the first fix. Instead, if
	// injection can reach the Pod, offer that or the verdict's own edit of the constraints.
	edit := slices.IndexFunc(r.Fixes, func(f review.Fix) bool { return f.Kind == fix.AddConstraints })
	if !r.Pinned && edit >= 0 {
		r.PreferFix(c.injectHint(r) + ", or " + r.Fixes[edit].Line())
	}
}

// prefersHint reports whether the hint is a better fix than the verdict's. It is not if the chart's
// constraints are not the cause, or if the hint needs a HelmRelease that may not exist.
func (c *Chart) prefersHint(t *Template, r *check.Result) bool {
	if len(r.Fixes) == 0 {
		return false
	}
	hasOtherCause := r.Fixes[0].Kind == fix.NameClass || r.Reason == review.BinaryMalformed || r.Reason == review.ClassesConflict
	needsMissingRelease := c.plainHelm && c.needsPostRenderer(t, r)
	return !hasOtherCause && !needsMissingRelease
}

// receivesScheduling reports whether the class is delivered as the _scheduling value, which cozy-lib reads.
func (c *Chart) receivesScheduling() bool { return c.values[delivery.SchedulingKey] != nil }

// needsPostRenderer reports whether neither injection nor a cozy-lib helper can give the Pod its class.
func (c *Chart) needsPostRenderer(t *Template, r *check.Result) bool {
	helperWorks := c.receivesScheduling() && !t.Sub // a subchart does not receive the class
	return r.Pinned && !helperWorks
}

// includePath returns the path of the object in which the chart should include a helper.
func includePath(r *check.Result) string {
	switch {
	case r.Place == nil: // a Pod
		return "spec"
	case r.Place.Custom: // an operator's custom resource
		return enclosingPath(r.Violations[0].Field)
	default:
		return r.Place.Path + ".spec"
	}
}

// enclosingPath returns the path of the object that holds a scheduling field. For example:
//
//	spec.pods.nodeSelector                      -> spec.pods
//	spec.pods.affinity.nodeAffinity.required... -> spec.pods.affinity
//
// It returns any other path unchanged.
func enclosingPath(path string) string {
	path = strings.TrimSuffix(path, ".nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution")
	if at := strings.LastIndex(path, "."); at >= 0 && strings.HasSuffix(path, ".nodeSelector") {
		path = path[:at]
	}
	return path
}

// fixHint tells the user how to fix a violation. It never suggests the delivery that is already in use, or one
// that cannot reach the Pod. needsLibrary is true if the chart would first have to depend on cozy-lib.
func (c *Chart) fixHint(t *Template, r *check.Result, found region) (hint string, needsLibrary bool) {
	// A hint says how to get a class into the chart. That does not help a Pod that has no class, or one that may run
	// on the reserved nodes of another class. The verdict's message has the fix for those.
	if r.Reason == review.ClassReserved || r.Class == "" {
		return "", false
	}
	if hint := c.contradictionHint(r); hint != "" {
		return hint, false
	}
	if hint := c.deliveryHint(t, r); hint != "" {
		return hint, false
	}

	// The template receives the class as _scheduling, and only has to render it.
	if c.dependsOnLibrary() {
		return c.includeHint(r, found), false
	}
	hint = "make cozy-lib a dependency of the chart; then, " + c.includeHint(r, found)
	if found.hasSchedulingFields() && !r.Pinned {
		hint += "; or keep the templates and " + c.injectHint(r)
	}
	return hint, true
}

// contradictionHint returns the hint for a Pod whose own constraints contradict its class, or "".
func (c *Chart) contradictionHint(r *check.Result) string {
	first := &r.Violations[0]
	// Got is the value that the Pod requires for the node label Key. NotImplied means that its node affinity merely
	// allows other values, which is no contradiction.
	hasOtherValue := first.Key != "" && first.Got != "" && first.Got != affinityclass.NotImplied
	switch {
	case hasOtherValue:
		return fmt.Sprintf("in %s, remove %s=%s, which contradicts the class, or change the value that sets it", includePath(r), first.Key, first.Got)
	case c.injected && !r.Pinned: // injection reaches the Pod, so only a contradiction explains the violation
		return fmt.Sprintf("in %s, remove the constraints that contradict the class; injection only adds to them", includePath(r))
	}
	return ""
}

// deliveryHint returns the hint for a Pod that the present delivery does not reach. It returns "" if the
// Pod's template receives the class as _scheduling.
func (c *Chart) deliveryHint(t *Template, r *check.Result) string {
	where := includePath(r)
	inject := c.injectHint(r)
	switch {
	case r.Pinned && c.delivery == delivery.PostRenderer:
		return fmt.Sprintf("in %s, add the constraints of the class; neither injection nor the post renderer reaches this Pod", where)
	case c.needsPostRenderer(t, r):
		return "injection does not give this Pod the class of its release: set " + delivery.FormAnnotation +
			": postRenderer on the HelmRelease (check it with --delivery postRenderer)"
	case c.delivery == delivery.PostRenderer:
		return "the post renderer cannot reach " + where + ": " + inject
	case c.delivery == delivery.Values:
		return fmt.Sprintf("%s does not render a value that receives the class: render one there, or %s; postRenderer is another choice", where, inject)
	case !c.receivesScheduling():
		return fmt.Sprintf("the chart does not receive the class: %s, or run affinityctl deliver --chart %s for another way", inject, output.ShellWords(c.options.Dir))
	case t.Sub:
		return "a subchart does not receive the class: " + inject + ", or pass the class in the subchart's values"
	}
	return ""
}

// injectHint says how to have the class injected, which needs no change to the chart.
func (c *Chart) injectHint(r *check.Result) string {
	label := "label namespace " + r.Object.Namespace + " " + policy.InjectLabel + "=true (check it with --inject)"
	if isOutsideRelease := r.Release == ""; isOutsideRelease { // for example, it is in another namespace
		return "annotate the object with " + policy.ClassAnnotation + "=" + r.Class + ", and " + label
	}
	if c.plainHelm { // there is no HelmRelease to annotate
		return label
	}
	return "set " + delivery.FormAnnotation + ": pod on the HelmRelease (check it with --delivery pod)"
}

// includeHint says which cozy-lib helper to include, and where. The include uses $ as the root context, which
// also works inside range and with.
func (c *Chart) includeHint(r *check.Result, found region) string {
	where := includePath(r)
	// If the template lacks the last fields of the path, the user has to add them. Each adds two spaces.
	indent := found.indent + 2*found.missing
	if r.Place == nil || !r.Place.Custom {
		return podSpecHint(where, indent, found)
	}

	indentOf := func(path string) int { return indent + 2*(strings.Count(path, ".")-strings.Count(where, ".")) }
	include := func(helper, path string) string {
		return fmt.Sprintf(`in %s, {{- include "cozy-lib.scheduling.%s" $ | nindent %d }}`, path, helper, indentOf(path))
	}
	includeWithTolerations := func(helper, path, tolerationsParent string) string {
		return include(helper, path) + ", and " + include("tolerations", tolerationsParent) + "; merge each with the chart's own field, if it has one"
	}

	// The helper for a custom resource depends on how its scheduling fields are arranged.
	selector := r.Place.NodeSelector
	selectorParent := enclosingPath(selector)
	affinityParent := enclosingPath(r.Place.NodeAffinity) // the object that holds nodeAffinity
	switch {
	// The resource has no scheduling fields for these Pods. Both paths then point to the field that the user has
	// to set instead (workload.Role.Bare), such as spec.defaults.templates.podTemplate.
	case selector == affinityParent:
		return fmt.Sprintf("no cozy-lib helper covers these Pods: set %s, see docs/guides/charts.md", selector)
	// The fields are arranged as in a Pod spec: spec.nodeSelector and spec.affinity.nodeAffinity.
	case selectorParent+".affinity" == affinityParent:
		return podSpecHint(selectorParent, indentOf(selectorParent), found)
	// The fields are siblings: spec.affinity.nodeSelector and spec.affinity.nodeAffinity. A resource with only a
	// nodeSelector matches too, because a missing field gets the path of the other one.
	case selectorParent == affinityParent && strings.HasSuffix(selector, ".nodeSelector"):
		return includeWithTolerations("nodeSelector", affinityParent, affinityParent) +
			`; a class with nodeSelectorTerms also needs "cozy-lib.scheduling.nodeAffinity" there`
	// Any other arrangement, such as spec.template.pod.affinity.nodeAffinity in a resource without a nodeSelector.
	// The tolerations are beside the field affinity.
	default:
		tolerationsParent, _, _ := strings.Cut(affinityParent, ".affinity")
		return includeWithTolerations("nodeAffinity", affinityParent, tolerationsParent)
	}
}

// podSpecHint is includeHint for a Pod spec. If the template has its own scheduling fields, they must be merged.
func podSpecHint(where string, indent int, found region) string {
	if chartValues, replaced := found.ownValues(); chartValues != "" {
		return fmt.Sprintf(`in %s, in place of %s, {{- include "cozy-lib.scheduling.merge" (list $ %s) | nindent %d }}`, where, replaced, chartValues, indent)
	}
	if found.hasSchedulingFields() {
		return fmt.Sprintf(`in %s, in place of nodeSelector, affinity and tolerations, {{- include "cozy-lib.scheduling.merge" (list $ $.Values.placement) | nindent %d }}, and move the chart's own settings to the placement value, or they are lost`, where, indent)
	}
	return fmt.Sprintf(`in %s, {{- include "cozy-lib.scheduling.podSpec" $ | nindent %d }}`, where, indent)
}

// dependsOnLibrary reports whether cozy-lib is a dependency of the chart.
func (c *Chart) dependsOnLibrary() bool {
	return slices.ContainsFunc(c.chart.Dependencies(), func(d *helmchart.Chart) bool { return d.Name() == "cozy-lib" })
}
