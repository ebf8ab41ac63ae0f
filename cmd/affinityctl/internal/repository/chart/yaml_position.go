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

// region is the position of a YAML value in rendered text. Lines count from 1.
type region struct {
	from, to int
	indent   int               // indentation of its fields
	missing  int               // number of path segments that do not exist
	fields   []string          // keys, if the value is a mapping
	values   map[string]string // see sourceSchedulingFields
}

// locate finds the value at a path in the document between two rendered lines, or its deepest
// existing parent.
func (t *Template) locate(from, to int, path string) region {
	lines := strings.SplitAfter(t.Text, "\n")
	to = min(to, len(lines))
	whole := region{from: from, to: to}
	var root yaml.Node
	if from < 1 || from > to || yaml.Unmarshal([]byte(strings.Join(lines[from-1:to], "")), &root) != nil || len(root.Content) == 0 {
		return whole
	}
	node, missing := manifest.Find(root.Content[0], path)
	return nodeRegion(node, from, missing)
}

func nodeRegion(node *yaml.Node, from, missing int) region {
	r := region{from: from - 1 + node.Line, to: from - 1 + lastLine(node), indent: node.Column - 1, missing: missing}
	if node.Kind == yaml.MappingNode {
		for i := 0; i+1 < len(node.Content); i += 2 {
			r.fields = append(r.fields, node.Content[i].Value)
		}
	}
	return r
}

func lastLine(node *yaml.Node) int {
	last := node.Line
	if node.Kind == yaml.ScalarNode && node.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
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
func (r *region) ownValues() (expression, fields string) {
	var names, pairs []string
	for _, name := range schedulingFields {
		if !slices.Contains(r.fields, name) {
			continue
		}
		if r.values[name] == "" {
			return "", ""
		}
		names, pairs = append(names, name), append(pairs, fmt.Sprintf("%q $%s", name, r.values[name]))
	}
	if len(names) == 0 {
		return "", ""
	}
	return "(dict " + strings.Join(pairs, " ") + ")", strings.Join(names, ", ")
}

// sourceSchedulingFields returns the scheduling fields in the template source around a line, whether or
// not they were rendered. Charts often render them only if a value is set. Each field maps to the value
// that it renders, such as .Values.nodeSelector, or to "" if it renders anything else.
func (c *Chart) sourceSchedulingFields(t *Template, line int, found region) map[string]string {
	source := strings.Split(c.templateSource(t), "\n")
	if found.missing > 0 || line < 1 || line > len(source) {
		return nil
	}
	fields := map[string]string{}
	look := func(at int) bool {
		bare := strings.TrimLeft(source[at], " ")
		indent := len(source[at]) - len(bare)
		if name, _, isField := strings.Cut(bare, ":"); isField && indent == found.indent && slices.Contains(schedulingFields, name) {
			_, repeated := fields[name]
			if fields[name] = renderedValue(source, at, indent); repeated {
				fields[name] = ""
			}
		}
		return indent >= found.indent || bare == "" || strings.HasPrefix(bare, "{{") || strings.HasPrefix(bare, "#")
	}
	for at := line - 1; at < len(source); at++ {
		if !look(at) {
			break
		}
	}
	for at := line - 2; at >= 0; at-- {
		if !look(at) {
			break
		}
	}
	return fields
}

var (
	wholeValue = regexp.MustCompile(`^\{\{-? *to(?:Yaml|Json) +(?:\.|\$?(\.Values(?:\.\w+)+)) *(?:\| *n?indent +\d+ *)?-?\}\}$`)
	withValue  = regexp.MustCompile(`^ *\{\{-? *with +\$?(\.Values(?:\.\w+)+) *-?\}\}\s*$`)
)

// renderedValue returns the chart value that is the whole content of the field at a line, or "".
func renderedValue(source []string, at, indent int) string {
	_, content, _ := strings.Cut(source[at], ":")
	for _, text := range source[at+1:] {
		if bare := strings.TrimLeft(text, " "); len(text)-len(bare) <= indent && !strings.Contains(bare, "indent") {
			break
		}
		content += text
	}
	match := wholeValue.FindStringSubmatch(strings.TrimSpace(content))
	if match != nil && match[1] == "" && at > 0 { // the content is the dot
		match = withValue.FindStringSubmatch(source[at-1])
	}
	if match == nil || strings.HasPrefix(match[1], ".Values."+delivery.SchedulingKey) {
		return ""
	}
	return match[1]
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
