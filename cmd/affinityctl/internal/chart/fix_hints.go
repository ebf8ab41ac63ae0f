package chart

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
)

// This file points each violation at the chart template that caused it, and suggests a fix.

// Trace rewrites the source positions of this chart's results from rendered lines to template lines.
// For each result with violations it also sets a hint on how to fix the chart. It renders the chart
// once more.
func (c *Chart) Trace(templates []Template, results []check.Result) {
	lines := c.Lines(templates)
	for i := range results {
		r := &results[i]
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
			found.fields = append(found.fields, c.sourceSchedulingFields(t, r.Source.Line, found)...)
			r.FixHint = c.fixHint(t, r, found)
		}
		r.Source.File = stripInstallNumber(t.File)
	}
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

// fixHint tells the user how to fix a violation. Suggested includes use $ as the root context, which
// also works inside range and with. An include helps only if the class is delivered as _scheduling.
func (c *Chart) fixHint(t *Template, r *check.Result, found region) string {
	if c.values[delivery.SchedulingKey] == nil {
		return fmt.Sprintf("in %s, render a value that receives the class; run affinityctl deliver --chart %s for a suggestion", includePath(r), c.options.Dir)
	}
	if t.Sub {
		return "a subchart does not receive the class: deploy it with its own HelmRelease, or pass the class in its values"
	}
	text := c.dependencyHint() + c.includeHint(r, found)
	if c.dependencyHint() != "" && found.hasSchedulingFields() {
		text += fmt.Sprintf("; or keep the templates and deliver the class to the chart's own values: affinityctl deliver --chart %s", c.options.Dir)
	}
	return text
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
	if found.hasSchedulingFields() {
		return fmt.Sprintf(`in %s, in place of nodeSelector, affinity and tolerations, {{- include "cozy-lib.scheduling.merge" (list $ $.Values.placement) | nindent %d }}, and move the chart's own settings to the placement value`, where, indent)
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
