// Command reference converts CRDs and chart values to the Markdown tables in docs/reference.
// test/tools/generate.sh runs it and adds each page's introduction.
// The pages of reasons, findings, keys and metrics come from the templates in pages/ and from the
// comments in the source. Run "pages" in the root of the repository.
//
//	reference api CRD...
//	reference values values.schema.json values.yaml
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
	case len(args) == 2 && args[0] == "pages":
		writePages(args[1])
	default:
		log.Fatal("usage: reference api CRD... | values SCHEMA VALUES | pages DIRECTORY")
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
		for part := range strings.SplitSeq(string(text), "\n---\n") {
			var document T
			if err := yaml.Unmarshal([]byte(part), &document); err != nil {
				log.Fatalf("%s: %v", file, err)
			}
			documents = append(documents, document)
		}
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

// unlistedFields describes the children that get no rows: an earlier row has shown their type, or no user needs them.
var unlistedFields = map[string]string{
	"spec.preferredNodeSelectorTerms[].preference": "It has the fields of `spec.nodeSelectorTerms[]`.",
	"spec.podSelector.matchExpressions":            "They have the fields of a class's `matchExpressions`, without `Gt` and `Lt`.",
}

func printFields(prefix string, parent schema) {
	for _, name := range slices.Sorted(maps.Keys(parent.Properties)) {
		field, path := parent.Properties[name], prefix+name
		rules := field.rules()
		if slices.Contains(parent.Required, name) {
			rules = slices.Insert(rules, 0, "required")
		}
		description := withoutName(oneLine(field.Description), capitalize(name))
		children, isUnlisted := unlistedFields[path]
		printRow(code(path), field.typeName(), prose(description+" "+children), strings.Join(rules, "; "))

		switch {
		case isUnlisted:
		case name == "conditions": // the standard metav1.Condition
		case field.Items != nil:
			printFields(path+"[].", *field.Items)
		default:
			printFields(path+".", field)
		}
	}
}

// withoutName removes the name with which a Go comment starts, because the row already shows it.
func withoutName(comment, name string) string {
	for _, start := range []string{name + " means that ", name + " is ", name + " are ", name + " "} {
		if rest, ok := strings.CutPrefix(comment, start); ok {
			return capitalize(rest)
		}
	}
	return comment
}

// labelSyntax matches the rules for label keys and values, which the page's introduction states once.
var labelSyntax = regexp.MustCompile(`must be a label (key|value)`)

// rules returns the default and the limits of a field.
func (s schema) rules() []string {
	var rules, messages []string
	for _, rule := range s.Validations {
		if !labelSyntax.MatchString(rule.Message) {
			messages = append(messages, prose(rule.Message))
		}
	}
	isLabel := len(messages) < len(s.Validations)

	if s.Default != nil {
		rules = append(rules, "default "+jsonCode(s.Default))
	}
	if s.MaxLength > 0 && !isLabel {
		rules = append(rules, fmt.Sprintf("at most %d characters", s.MaxLength))
	}
	if entries := max(s.MaxItems, s.MaxProperties); entries == 1 {
		rules = append(rules, "at most 1 entry")
	} else if entries > 1 {
		rules = append(rules, fmt.Sprintf("at most %d entries", entries))
	}
	return append(rules, messages...)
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
			description = cmp.Or(description, field.Description)
		}
		shown := ""
		if value, ok := values[name]; ok {
			if shown = jsonCode(value); len(shown) > maxDefaultLength {
				shown = "see values.yaml"
			}
		}
		isParent := len(field.Properties) > 0
		if description != "" && !isParent && !strings.HasPrefix(description, "Ignored.") {
			printRow(code(prefix+name), field.typeName(), shown, prose(description))
		}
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
