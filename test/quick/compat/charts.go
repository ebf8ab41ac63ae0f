package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"sigs.k8s.io/yaml"
)

// describeChartValues lists the keys in each chart's values.yaml, and the properties and
// enum values in its schema. Keys inside a list appear only in the schema.
func describeChartValues(p *project) ([]string, error) {
	files, err := p.readFiles("charts/*/values.*")
	if err != nil {
		return nil, err
	}
	var lines []string
	for path, text := range files {
		var content map[string]any
		if err := yaml.Unmarshal(text, &content); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		chart := filepath.Base(filepath.Dir(path))
		switch filepath.Base(path) {
		case "values.yaml":
			lines = append(lines, valueKeys(chart+" values ", content)...)
		case "values.schema.json":
			lines = append(lines, schemaKeys(chart+" schema ", content, content)...)
		}
	}
	return lines, nil
}

func valueKeys(path string, value any) []string {
	var lines []string
	children, _ := value.(map[string]any)
	for key, child := range children {
		lines = append(lines, path+"."+key)
		lines = append(lines, valueKeys(path+"."+key, child)...)
	}
	return lines
}

// schemaKeys walks a JSON schema. It follows references within root, which must not be recursive.
func schemaKeys(path string, value any, root map[string]any) []string {
	schema, ok := value.(map[string]any)
	if !ok {
		return nil
	}
	lines := schemaKeys(path+"[]", schema["items"], root)
	lines = append(lines, schemaKeys(path+".*", schema["additionalProperties"], root)...)
	properties, _ := schema["properties"].(map[string]any)
	for key, property := range properties {
		lines = append(lines, path+"."+key)
		lines = append(lines, schemaKeys(path+"."+key, property, root)...)
	}
	enum, _ := schema["enum"].([]any)
	for _, allowed := range enum {
		lines = append(lines, fmt.Sprintf("%s = %#v", path, allowed))
	}
	for _, keyword := range []string{"allOf", "anyOf", "oneOf"} {
		alternatives, _ := schema[keyword].([]any)
		for _, alternative := range alternatives {
			lines = append(lines, schemaKeys(path, alternative, root)...)
		}
	}
	if ref, ok := schema["$ref"].(string); ok {
		var target any = root
		for key := range strings.SplitSeq(strings.TrimPrefix(ref, "#/"), "/") {
			parent, _ := target.(map[string]any)
			target = parent[key]
		}
		lines = append(lines, schemaKeys(path, target, root)...)
	}
	return lines
}

var helperDefinition = regexp.MustCompile(`\{\{-?\s*define\s+"([^"]+)"`)

// describeChartHelpers lists the named templates of each chart.
func describeChartHelpers(p *project) ([]string, error) {
	files, err := p.readFiles("charts/*/templates/_*")
	var lines []string
	for _, text := range files {
		for _, match := range helperDefinition.FindAllSubmatch(text, -1) {
			lines = append(lines, string(match[1]))
		}
	}
	return lines, err
}
