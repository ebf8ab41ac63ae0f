package chart

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file points each violation at the chart template that caused it, and suggests a fix.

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
		t := &templates[at]
		found := region{from: r.Source.Line, to: max(r.Source.Line, r.Source.End)}
		if len(r.Violations) > 0 {
			found = t.locate(found.from, found.to, includePath(r))
		}
		r.Source.Line, r.Source.End = lines[t.File].Region(found.from, found.to)
		if len(r.Violations) > 0 {
			found.values = c.sourceSchedulingFields(t, r.Source.Line, found)
			found.fields = slices.AppendSeq(found.fields, maps.Keys(found.values))
			var needsLibrary bool
			r.FixHint, needsLibrary = c.fixHint(t, r, found)
			edit := slices.IndexFunc(r.Fixes, func(f review.Fix) bool { return f.Kind == fix.AddConstraints })
			switch {
			case r.FixHint == "" || !c.prefersHint(t, r):
			case !needsLibrary:
				r.PreferFix(r.FixHint)
			case !r.Pinned && edit >= 0: // otherwise the verdict's fix stays first
				r.PreferFix(c.injectHint(r) + ", or " + r.Fixes[edit].Text)
			}
		}
		r.Source.File = stripInstallNumber(t.File)
	}
}

// prefersHint reports whether the hint is a better fix than the verdict's. It is not if the chart's
// constraints are not the cause, or if the hint needs a HelmRelease that may not exist.
func (c *Chart) prefersHint(t *Template, r *check.Result) bool {
	needsPostRenderer := r.Pinned && (c.values[delivery.SchedulingKey] == nil || t.Sub)
	return len(r.Fixes) > 0 && r.Fixes[0].Kind != fix.NameClass && r.Reason != review.BinaryMalformed && r.Reason != review.ClassesConflict &&
		(!c.plainHelm || !needsPostRenderer)
}

// includePath returns the path of the object in which the chart should include a helper.
func includePath(r *check.Result) string {
	switch {
	case r.Place == nil:
		return "spec"
	case r.Place.Custom:
		return enclosingPath(r.Violations[0].Field)
	default:
		return r.Place.Path + ".spec"
	}
}

func enclosingPath(path string) string {
	path = strings.TrimSuffix(path, ".nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution")
	if at := strings.LastIndex(path, "."); at >= 0 && strings.HasSuffix(path, ".nodeSelector") {
		path = path[:at]
	}
	return path
}

// fixHint tells the user how to fix a violation. It never suggests the delivery that is already in use,
// or one that cannot reach the Pod. Suggested includes use $ as the root context, which also works
// inside range and with. An include helps only if the class is delivered as _scheduling. needsLibrary is true
// if the chart would first have to depend on cozy-lib.
func (c *Chart) fixHint(t *Template, r *check.Result, found region) (_ string, needsLibrary bool) {
	where, first := includePath(r), &r.Violations[0]
	inject := c.injectHint(r)
	postRender := "set " + delivery.FormAnnotation + ": postRenderer on the HelmRelease (check it with --delivery postRenderer)"
	switch usesScheduling := c.values[delivery.SchedulingKey] != nil; {
	case r.Reason == review.ClassReserved || r.Class == "":
		return "", false // the chart does not lack a class, and the message has the fix
	case first.Key != "" && first.Got != "" && first.Got != affinityclass.NotImplied:
		return fmt.Sprintf("in %s, remove %s=%s, which contradicts the class, or change the value that sets it", where, first.Key, first.Got), false
	case c.injected && !r.Pinned:
		return fmt.Sprintf("in %s, remove the constraints that contradict the class; injection only adds to them", where), false
	case r.Pinned && c.delivery == delivery.PostRenderer:
		return fmt.Sprintf("in %s, add the constraints of the class; neither injection nor the post renderer reaches this Pod", where), false
	case r.Pinned && (!usesScheduling || t.Sub):
		return "DaemonSet Pods and Pods with nodeName are not injected: " + postRender, false
	case c.delivery == delivery.PostRenderer:
		return "the post renderer cannot reach " + where + ": " + inject, false
	case c.delivery == delivery.Values:
		return fmt.Sprintf("%s does not render a value that receives the class: render one there, or %s; postRenderer is another choice", where, inject), false
	case !usesScheduling:
		return fmt.Sprintf("the chart does not receive the class: %s, or run affinityctl deliver --chart %s for another way", inject, c.options.Dir), false
	case t.Sub:
		return "a subchart does not receive the class: " + inject + ", or pass the class in the subchart's values", false
	}
	dependency := c.dependencyHint()
	text := dependency + c.includeHint(r, found)
	if dependency != "" && found.hasSchedulingFields() && !r.Pinned {
		text += "; or keep the templates and " + inject
	}
	return text, dependency != ""
}

// injectHint says how to have the class injected, which needs no change to the chart.
func (c *Chart) injectHint(r *check.Result) string {
	if c.plainHelm || r.Release == "" { // the release's injection does not reach another namespace
		return "label namespace " + r.Object.Namespace + " " + policy.InjectLabel + "=true (check it with --inject)"
	}
	return "set " + delivery.FormAnnotation + ": pod on the HelmRelease (check it with --delivery pod)"
}

func (c *Chart) includeHint(r *check.Result, found region) string {
	where := includePath(r)
	indent := found.indent + 2*found.missing
	if r.Place == nil || !r.Place.Custom {
		return podSpecHint(where, indent, found)
	}
	selector, affinity := r.Place.NodeSelector, enclosingPath(r.Place.NodeAffinity)
	switch {
	case selector == affinity: // the resource has no scheduling fields
		return fmt.Sprintf("no cozy-lib helper covers these Pods: set %s, see docs/guides/charts.md", selector)
	case enclosingPath(selector)+".affinity" == affinity:
		return podSpecHint(enclosingPath(selector), indent, found)
	case enclosingPath(selector) == affinity && strings.HasSuffix(selector, ".nodeSelector"):
		return fmt.Sprintf(`in %s, {{- include "cozy-lib.scheduling.nodeSelector" $ | nindent %d }}; a class with nodeSelectorTerms also needs "cozy-lib.scheduling.nodeAffinity" there`, affinity, indent)
	default:
		return fmt.Sprintf(`in %s, {{- include "cozy-lib.scheduling.nodeAffinity" $ | nindent %d }}`, affinity, indent)
	}
}

func podSpecHint(where string, indent int, found region) string {
	if own, replaced := found.ownValues(); own != "" {
		return fmt.Sprintf(`in %s, in place of %s, {{- include "cozy-lib.scheduling.merge" (list $ %s) | nindent %d }}`, where, replaced, own, indent)
	}
	if found.hasSchedulingFields() {
		return fmt.Sprintf(`in %s, in place of nodeSelector, affinity and tolerations, {{- include "cozy-lib.scheduling.merge" (list $ $.Values.placement) | nindent %d }}, and move the chart's own settings to the placement value, or they are lost`, where, indent)
	}
	return fmt.Sprintf(`in %s, {{- include "cozy-lib.scheduling.podSpec" $ | nindent %d }}`, where, indent)
}

// dependencyHint returns the advice to add cozy-lib, or "" if the chart already depends on it.
func (c *Chart) dependencyHint() string {
	for _, d := range c.chart.Dependencies() {
		if d.Name() == "cozy-lib" {
			return ""
		}
	}
	return "make cozy-lib a dependency of the chart; then, "
}
