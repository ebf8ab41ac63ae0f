package main

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"
)

// A CRD is described by lines of the form "<field> <fact>". Most facts, such as a type or an
// enum value, must stay. A fact that starts with "restricts" limits the valid values: it may
// be dropped, but not added to a field that was already released.
const restricts = "restricts"

func describeCRDs(p *project) ([]string, error) {
	files, err := p.readFiles("config/crd/*_*.yaml")
	if err != nil {
		return nil, err
	}
	var lines []string
	for path, text := range files {
		var crd apiextensionsv1.CustomResourceDefinition
		if err := yaml.Unmarshal(text, &crd); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		for _, version := range crd.Spec.Versions {
			name := crd.Spec.Names.Kind + "/" + version.Name
			lines = append(lines, fmt.Sprintf("%s resource %s, %s, served=%t", name, crd.Name, crd.Spec.Scope, version.Served))
			for _, short := range crd.Spec.Names.ShortNames {
				lines = append(lines, name+" shortName "+short)
			}
			if version.Subresources != nil && version.Subresources.Status != nil {
				lines = append(lines, name+" subresource status")
			}
			lines = append(lines, describeSchema(name, version.Schema.OpenAPIV3Schema)...)
		}
	}
	return lines, nil
}

func describeSchema(path string, schema *apiextensionsv1.JSONSchemaProps) []string {
	var lines []string
	add := func(format string, args ...any) { lines = append(lines, path+" "+fmt.Sprintf(format, args...)) }

	add("type %s", schema.Type)
	if schema.Default != nil {
		add("default %s", schema.Default.Raw)
	}
	if schema.XPreserveUnknownFields != nil && *schema.XPreserveUnknownFields {
		add("preserves unknown fields")
	}
	for _, value := range schema.Enum {
		add("allows %s", value.Raw)
		add("%s to an enum", restricts)
	}
	for _, name := range schema.Required {
		add("%s required %s", restricts, name)
	}
	for _, validation := range schema.XValidations {
		add("%s rule %s", restricts, strings.Join(strings.Fields(validation.Rule), " "))
	}
	for keyword, limit := range map[string]any{
		"format": schema.Format, "pattern": schema.Pattern, "listType": schema.XListType,
		"minimum": schema.Minimum, "maximum": schema.Maximum,
		"minLength": schema.MinLength, "maxLength": schema.MaxLength,
		"minItems": schema.MinItems, "maxItems": schema.MaxItems,
		"minProperties": schema.MinProperties, "maxProperties": schema.MaxProperties,
	} {
		if text, _ := json.Marshal(limit); string(text) != "null" && string(text) != `""` {
			add("%s %s %s", restricts, keyword, text)
		}
	}

	for name, property := range schema.Properties {
		lines = append(lines, describeSchema(path+"."+name, &property)...)
	}
	if schema.Items != nil {
		lines = append(lines, describeSchema(path+"[]", schema.Items.Schema)...)
	}
	if schema.AdditionalProperties != nil && schema.AdditionalProperties.Schema != nil {
		lines = append(lines, describeSchema(path+".*", schema.AdditionalProperties.Schema)...)
	}
	return lines
}

// findCRDBreaks reports removed facts and new restrictions. A relaxed limit or a rewritten
// rule also counts as new, and needs an entry in accepted.txt.
func findCRDBreaks(released, current []string) ([]string, error) {
	var breaks []string
	releasedFields := map[string]bool{}
	for _, line := range released {
		field, fact, _ := strings.Cut(line, " ")
		releasedFields[field] = true
		if !strings.HasPrefix(fact, restricts) && !slices.Contains(current, line) {
			breaks = append(breaks, line+"\tremoved")
		}
	}
	for _, line := range current {
		field, fact, _ := strings.Cut(line, " ")
		if strings.HasPrefix(fact, restricts) && releasedFields[field] && !slices.Contains(released, line) {
			breaks = append(breaks, line+"\tadded, so stored objects may no longer be valid")
		}
	}
	return breaks, nil
}
