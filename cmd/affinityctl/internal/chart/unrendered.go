package chart

import (
	"path"
	"slices"
	"strings"
)

// hasSchedulingFields reports whether the chart already sets a scheduling field in the region. An
// include would then produce a duplicate key.
func (r *region) hasSchedulingFields() bool {
	return slices.ContainsFunc(r.fields, func(field string) bool { return slices.Contains(schedulingFields, field) })
}

// schedulingFields are the fields that cozy-lib renders.
var schedulingFields = []string{"nodeSelector", "affinity", "tolerations"}

// sourceSchedulingFields returns the scheduling fields in the template source around a line, whether or
// not they were rendered. Charts often render them only if a value is set.
func (c *Chart) sourceSchedulingFields(t *Template, line int, found region) []string {
	source := strings.Split(c.templateSource(t), "\n")
	if found.missing > 0 || line < 1 || line > len(source) {
		return nil
	}
	var fields []string
	look := func(text string) bool {
		bare := strings.TrimLeft(text, " ")
		indent := len(text) - len(bare)
		if name, _, isField := strings.Cut(bare, ":"); isField && indent == found.indent && slices.Contains(schedulingFields, name) {
			fields = append(fields, name)
		}
		return indent >= found.indent || bare == "" || strings.HasPrefix(bare, "{{") || strings.HasPrefix(bare, "#")
	}
	for _, text := range source[line-1:] {
		if !look(text) {
			break
		}
	}
	for _, text := range slices.Backward(source[:line-1]) {
		if !look(text) {
			break
		}
	}
	return fields
}

// templateSource returns the source of a template, or "" if it belongs to a subchart.
func (c *Chart) templateSource(t *Template) string {
	for _, file := range c.chart.Templates {
		if path.Join(c.chart.ChartFullPath(), file.Name) == t.name {
			return string(file.Data)
		}
	}
	return ""
}
