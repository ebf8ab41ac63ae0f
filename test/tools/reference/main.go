// Command reference converts CRDs, chart values, RBAC roles and webhook entries to the Markdown
// tables in docs/reference. test/tools/generate.sh runs it and adds each page's introduction.
// The pages of reasons, findings, keys and metrics come from the templates in pages/ and from the
// comments in the source. Run "pages" in the root of the repository.
//
//	reference api CRD...
//	reference values values.schema.json values.yaml
//	reference rbac MANIFEST
//	reference webhooks HELM CHART
//	reference pages OUTPUT-DIRECTORY
package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

func main() {
	log.SetFlags(0)
	switch args := os.Args[1:]; {
	case len(args) > 1 && args[0] == "api":
		for _, crd := range readDocuments[crd](args[1:]...) {
			printCRD(crd)
		}
	case len(args) == 3 && args[0] == "values":
		root := readDocuments[schema](args[1])[0]
		fmt.Print("\n| Value | Type | Default | Description |\n|---|---|---|---|\n")
		printValues("", root, root.Definitions, readDocuments[any](args[2])[0])
	case len(args) == 2 && args[0] == "rbac":
		printRoles(readRBAC(args[1]))
	case len(args) == 3 && args[0] == "webhooks":
		printWebhooks(args[1], args[2])
	case len(args) == 2 && args[0] == "pages":
		writePages(args[1])
	default:
		log.Fatal("usage: reference api CRD... | values SCHEMA VALUES | rbac MANIFEST | webhooks HELM CHART | pages DIRECTORY")
	}
}

func writePages(directory string) {
	pages, err := renderPages(os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	for name, text := range pages {
		if err := os.WriteFile(filepath.Join(directory, name), []byte(text), 0o644); err != nil {
			log.Fatal(err)
		}
	}
}

// readDocuments decodes every YAML document in the files, and exits if one is invalid.
func readDocuments[T any](files ...string) []T {
	var documents []T
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			log.Fatal(err)
		}
		documents = append(documents, decodeDocuments[T](file, text)...)
	}
	return documents
}

func decodeDocuments[T any](source string, text []byte) []T {
	var documents []T
	for part := range strings.SplitSeq(string(text), "\n---\n") {
		var document T
		if err := yaml.Unmarshal([]byte(part), &document); err != nil {
			log.Fatalf("%s: %v", source, err)
		}
		documents = append(documents, document)
	}
	return documents
}

// schema is the subset of JSON Schema that the tables show.
type schema struct {
	Ref                                string `json:"$ref"`
	Type, Default                      any
	Description                        string
	Enum                               []any
	Required                           []string
	Items                              *schema
	Properties, Definitions            map[string]schema
	MaxLength, MaxItems, MaxProperties int
	Validations                        []struct{ Message string } `json:"x-kubernetes-validations"`
}

// typeName returns the allowed values of an enum, or else the type.
func (s schema) typeName() string {
	if len(s.Enum) > 0 {
		var values []string
		for _, value := range s.Enum {
			values = append(values, jsonCode(value))
		}
		return strings.Join(values, ", ")
	}
	if s.Type == nil {
		return "any"
	}
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(s.Type), "[]"), " ", " or ")
}

type crd struct {
	Spec struct {
		Group, Scope string
		Names        struct{ Kind string }
		Versions     []struct {
			Name   string
			Schema struct{ OpenAPIV3Schema schema }
		}
	}
}

func printCRD(c crd) {
	for _, version := range c.Spec.Versions {
		root := version.Schema.OpenAPIV3Schema
		fmt.Printf("\n## %s\n\n%s\n\nAPI version: `%s/%s`. Scope: %s.\n", c.Spec.Names.Kind, prose(root.Description), c.Spec.Group, version.Name, c.Spec.Scope)
		for _, rule := range root.Validations {
			fmt.Printf("\nRule: %s.\n", prose(rule.Message))
		}
		fmt.Print("\n| Field | Type | Description | Validation |\n|---|---|---|---|\n")
		for _, standard := range []string{"apiVersion", "kind", "metadata"} {
			delete(root.Properties, standard)
		}
		printFields("", root)
	}
}

// labelSyntax matches the explanation of Kubernetes' label syntax, which the messages of many rules repeat.
var labelSyntax = regexp.MustCompile(`(must be a label (?:key|value)): .*`)

func printFields(prefix string, parent schema) {
	for _, name := range slices.Sorted(maps.Keys(parent.Properties)) {
		field := parent.Properties[name]
		var rules []string
		if slices.Contains(parent.Required, name) {
			rules = append(rules, "required")
		}
		if field.Default != nil {
			rules = append(rules, "default "+jsonCode(field.Default))
		}
		if field.MaxLength > 0 {
			rules = append(rules, fmt.Sprintf("at most %d characters", field.MaxLength))
		}
		if entries := max(field.MaxItems, field.MaxProperties); entries == 1 {
			rules = append(rules, "at most 1 entry")
		} else if entries > 1 {
			rules = append(rules, fmt.Sprintf("at most %d entries", entries))
		}
		for _, rule := range field.Validations {
			rules = append(rules, prose(labelSyntax.ReplaceAllString(rule.Message, "$1")))
		}
		printRow(code(prefix+name), field.typeName(), prose(field.Description), strings.Join(rules, "; "))
		switch {
		case name == "conditions": // the standard metav1.Condition
		case name == "preference":
			printRow(code(prefix+name+".*"), "", "The same fields as in `spec.nodeSelectorTerms[]`.", "")
		case field.Items != nil:
			printFields(prefix+name+"[].", *field.Items)
		default:
			printFields(prefix+name+".", field)
		}
	}
}

// maxDefaultLength keeps long defaults, such as ownerKinds, out of the table.
const maxDefaultLength = 100

func printValues(prefix string, parent schema, definitions map[string]schema, defaults any) {
	values, _ := defaults.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(parent.Properties)) {
		field := parent.Properties[name]
		description := field.Description
		if field.Ref != "" {
			field = definitions[strings.TrimPrefix(field.Ref, "#/definitions/")]
		}
		shown := ""
		if value, ok := values[name]; ok && len(field.Properties) == 0 {
			if shown = jsonCode(value); len(shown) > maxDefaultLength {
				shown = "see values.yaml"
			}
		}
		printRow(code(prefix+name), field.typeName(), shown, prose(cmp.Or(description, field.Description)))
		if field.Items != nil {
			printValues(prefix+name+"[].", *field.Items, definitions, nil)
		}
		printValues(prefix+name+".", field, definitions, values[name])
	}
}

func printRow(cells ...string) { fmt.Println(formatRow(cells)) }

func formatRow(cells []string) string {
	var row strings.Builder
	for _, cell := range cells {
		fmt.Fprintf(&row, "| %s ", strings.ReplaceAll(cell, "|", `\|`))
	}
	return row.String() + "|"
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// prose joins the lines of a description, and escapes text outside code spans that Markdown
// would take for HTML or emphasis.
func prose(text string) string {
	parts := strings.Split(oneLine(text), "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = strings.NewReplacer("<", "&lt;", "*", `\*`).Replace(parts[i])
	}
	return strings.Join(parts, "`")
}

func code(text string) string { return "`" + text + "`" }

func jsonCode(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		log.Fatal(err)
	}
	return code(string(text))
}
