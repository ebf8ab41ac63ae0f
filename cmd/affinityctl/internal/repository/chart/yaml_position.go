package chart

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// This file finds a Pod spec in rendered text, and the scheduling fields that its template already has. fix_hints.go
// uses both to say where to include a cozy-lib helper, and which values to pass to it.

// region is the position of a YAML value in rendered text. Lines count from 1.
type region struct {
	from, to int
	indent   int               // indentation of its fields
	missing  int               // number of path segments that do not exist
	fields   []string          // keys, if the value is a mapping
	values   map[string]string // the chart value that each scheduling field renders; see sourceSchedulingFields
}

// locate finds the value at a path in the document between two rendered lines, or its deepest
// existing parent. If the document cannot be parsed, it returns all of those lines.
func (t *Template) locate(from, to int, path string) region {
	lines := strings.SplitAfter(t.Text, "\n")
	to = min(to, len(lines))
	whole := region{from: from, to: to}
	if from < 1 || from > to {
		return whole
	}

	var root yaml.Node
	document := strings.Join(lines[from-1:to], "")
	if err := yaml.Unmarshal([]byte(document), &root); err != nil || len(root.Content) == 0 {
		return whole
	}

	node, missing := manifest.Find(root.Content[0], path)
	linesBefore := from - 1
	r := region{from: linesBefore + node.Line, to: linesBefore + lastLine(node), indent: node.Column - 1, missing: missing}
	if node.Kind == yaml.MappingNode {
		for i := 0; i+1 < len(node.Content); i += 2 { // keys and values alternate
			r.fields = append(r.fields, node.Content[i].Value)
		}
	}
	return r
}

// lastLine returns the line on which a node ends.
func lastLine(node *yaml.Node) int {
	last := node.Line
	isBlockScalar := node.Kind == yaml.ScalarNode && node.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0
	if isBlockScalar { // node.Line is the line of the | or >, and the text starts below it
		last += strings.Count(strings.TrimRight(node.Value, "\n"), "\n") + 1
	}
	for _, below := range node.Content {
		last = max(last, lastLine(below))
	}
	return last
}

// hasSchedulingFields reports whether the chart already sets a scheduling field in the region. An
// include would then produce a duplicate key.
func (r *region) hasSchedulingFields() bool {
	return slices.ContainsFunc(r.fields, func(field string) bool { return slices.Contains(schedulingFields, field) })
}

// schedulingFields are the fields that cozy-lib renders.
var schedulingFields = []string{"nodeSelector", "affinity", "tolerations"}

// ownValues returns a template expression for the values from which the region renders its scheduling
// fields, and the names of those fields. It returns nothing unless each field renders exactly one value.
// For example, it returns (dict "nodeSelector" $.Values.nodeSelector) and "nodeSelector".
func (r *region) ownValues() (expression, fields string) {
	var names, pairs []string
	for _, name := range schedulingFields {
		if !slices.Contains(r.fields, name) {
			continue
		}
		if r.values[name] == "" {
			return "", ""
		}
		names = append(names, name)
		pairs = append(pairs, fmt.Sprintf("%q $%s", name, r.values[name]))
	}
	if len(names) == 0 {
		return "", ""
	}
	return "(dict " + strings.Join(pairs, " ") + ")", strings.Join(names, ", ")
}

// sourceSchedulingFields returns the scheduling fields in the template source around a line, whether or
// not they were rendered. Charts often render them only if a value is set. Each field maps to the value
// that it renders, or to "" if it renders anything else. For example, this source gives
// {nodeSelector: ".Values.nodeSelector", tolerations: ""}:
//
//	{{- with .Values.nodeSelector }}
//	nodeSelector: {{- toYaml . | nindent 8 }}
//	{{- end }}
//	tolerations: [{operator: Exists}]
func (c *Chart) sourceSchedulingFields(t *Template, line int, found region) map[string]string {
	source := strings.Split(c.templateSource(t), "\n")
	// If a part of the path is missing, the region is a parent of the Pod spec, and its fields are not the Pod's.
	if found.missing > 0 || line < 1 || line > len(source) {
		return nil
	}

	// Find the lines of the mapping, which extends in both directions until a line is indented less.
	start := line - 1
	for start > 0 && continuesMapping(source[start-1], found.indent) {
		start--
	}
	end := line - 1
	for end < len(source) && continuesMapping(source[end], found.indent) {
		end++
	}

	fields := map[string]string{}
	for at := start; at < end; at++ {
		text, indent := cutIndent(source[at])
		name, _, isField := strings.Cut(text, ":")
		if !isField || indent != found.indent || !slices.Contains(schedulingFields, name) {
			continue
		}

		// A field that appears twice, as in both branches of an if, has no single value.
		if _, repeated := fields[name]; repeated {
			fields[name] = ""
		} else {
			fields[name] = renderedValue(source, at, indent)
		}
	}
	return fields
}

// continuesMapping reports whether a line of a template can be part of a mapping with the given indentation.
// Blank lines, actions and comments can, whatever their own indentation is.
func continuesMapping(line string, mappingIndent int) bool {
	text, indent := cutIndent(line)
	return indent >= mappingIndent || text == "" || strings.HasPrefix(text, "{{") || strings.HasPrefix(text, "#")
}

// cutIndent returns a line without its leading spaces, and their number.
func cutIndent(line string) (text string, indent int) {
	text = strings.TrimLeft(line, " ")
	return text, len(line) - len(text)
}

var (
	// wholeValue matches {{ toYaml .Values.x | nindent 8 }} and captures .Values.x, or nothing if the argument is the dot.
	wholeValue = regexp.MustCompile(`^\{\{-? *to(?:Yaml|Json) +(?:\.|\$?(\.Values(?:\.\w+)+)) *(?:\| *n?indent +\d+ *)?-?\}\}$`)
	// withValue matches {{ with .Values.x }} and captures .Values.x.
	withValue = regexp.MustCompile(`^ *\{\{-? *with +\$?(\.Values(?:\.\w+)+) *-?\}\}\s*$`)
)

// renderedValue returns the chart value that is the whole content of the field at a line, or "".
func renderedValue(source []string, at, indent int) string {
	// Collect the content of the field: the rest of its line, and the lines that belong below it.
	_, content, _ := strings.Cut(source[at], ":")
	for _, line := range source[at+1:] {
		text, lineIndent := cutIndent(line)
		indentsItself := strings.Contains(text, "indent") // through the function indent or nindent
		if lineIndent <= indent && !indentsItself {
			break
		}
		content += line
	}

	match := wholeValue.FindStringSubmatch(strings.TrimSpace(content))
	if match == nil {
		return ""
	}
	value := match[1]

	// If the content is the dot, a "with" on the previous line must set it.
	if value == "" && at > 0 {
		if with := withValue.FindStringSubmatch(source[at-1]); with != nil {
			value = with[1]
		}
	}

	// _scheduling is the delivered class itself, and not a value of the chart that has to be merged with it.
	if strings.HasPrefix(value, ".Values."+delivery.SchedulingKey) {
		return ""
	}
	return value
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
