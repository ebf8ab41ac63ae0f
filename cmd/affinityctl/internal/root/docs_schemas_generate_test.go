package root_test

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"reflect"
	"strings"
)

// schemaWriter generates the JSON Schema of Go types.
type schemaWriter struct {
	defs     map[string]any
	comments comments
}

func (w *schemaWriter) of(t reflect.Type) map[string]any {
	switch t.Kind() {
	case reflect.Pointer:
		return w.of(t.Elem())
	case reflect.Interface:
		return map[string]any{} // any JSON value
	case reflect.Bool:
		return map[string]any{"type": "boolean"}
	case reflect.Float64:
		return map[string]any{"type": "number"}
	case reflect.Int, reflect.Int32, reflect.Int64:
		return map[string]any{"type": "integer"}
	case reflect.Slice:
		return map[string]any{"type": "array", "items": w.of(t.Elem())}
	case reflect.Map:
		return map[string]any{"type": "object", "additionalProperties": w.of(t.Elem())}
	case reflect.Struct:
		name := definitionName(t)
		if _, known := w.defs[name]; !known {
			w.defs[name] = nil // ends the recursion if the type refers to itself
			w.defs[name] = w.object(t)
		}
		return map[string]any{"$ref": "#/$defs/" + name}
	default:
		return map[string]any{"type": "string"}
	}
}

// A user's schema can refer to a definition by its name, so a definition keeps its name when its Go type is moved or
// renamed. These tables have the published names that differ from those in Go.
var (
	publishedPackages = map[string]string{
		"scan":      "audit",
		"workloads": "releases",
	}
	publishedTypes = map[string]string{
		"disruption.Blocker":     "drain.Blocker",
		"disruption.Budget":      "drain.Budget",
		"disruption.Placeholder": "drain.Placeholder",
		"disruption.Unreplaced":  "drain.Unreplaced",

		"compare.Assessment": "audit.Stand",
		"compare.Change":     "audit.ImpactChange",
		"compare.Opening":    "audit.Opening",
		"inventory.Object":   "audit.Object",
		"restart.Cause":      "audit.Cause",

		"describe.Branch":        "lineage.Branch",
		"describe.Class":         "classes.Class",
		"describe.Hop":           "lineage.Hop",
		"describe.Namespace":     "tenants.Namespace",
		"describe.NamespaceView": "classes.NamespaceView",
		"describe.ObjectName":    "lineage.ObjectName",
		"describe.OwnerChain":    "lineage.Report",
		"describe.Usage":         "classes.Usage",
	}
)

// definitionName returns the name of a struct type in $defs.
func definitionName(t reflect.Type) string {
	pkg := path.Base(t.PkgPath())
	if name, isListed := publishedTypes[pkg+"."+t.Name()]; isListed {
		return name
	}
	return cmp.Or(publishedPackages[pkg], pkg) + "." + t.Name()
}

func (w *schemaWriter) object(t reflect.Type) map[string]any {
	properties, required := map[string]any{}, []string{}
	w.fields(t, properties, &required)
	return map[string]any{"type": "object", "additionalProperties": false, "properties": properties, "required": required}
}

func (w *schemaWriter) fields(t reflect.Type, properties map[string]any, required *[]string) {
	if t.Kind() == reflect.Pointer { // an embedded report
		t = t.Elem()
	}

	for i := range t.NumField() {
		field := t.Field(i)
		name, options, _ := strings.Cut(field.Tag.Get("json"), ",")
		switch {
		case name == "-" || !field.IsExported() && !field.Anonymous:
			continue
		case field.Anonymous && name == "":
			w.fields(field.Type, properties, required)
			continue
		}
		schema := w.of(field.Type)
		if comment := w.comments.of(t, field.Name); comment != "" {
			schema["description"] = comment
		}
		properties[name] = schema
		if !strings.Contains(options, "omitempty") && !strings.Contains(options, "omitzero") {
			*required = append(*required, name)
		}
	}
}

// comments caches the comments on struct fields, by package directory and then by "Type.Field".
type comments map[string]map[string]string

const module = "github.com/cozystack/affinityclass/"

// of returns the comment on a field, or "" if the type is unnamed or belongs to another module.
func (c comments) of(t reflect.Type, field string) string {
	dir, ours := strings.CutPrefix(t.PkgPath(), module)
	if !ours || t.Name() == "" {
		return ""
	}
	if _, read := c[dir]; !read {
		c[dir] = map[string]string{}
		files, _ := filepath.Glob(filepath.Join("..", "..", dir, "*.go"))
		for _, name := range files {
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
			if err == nil {
				c.read(dir, file)
			}
		}
	}
	return c[dir][t.Name()+"."+field]
}

func (c comments) read(dir string, file *ast.File) {
	ast.Inspect(file, func(node ast.Node) bool {
		spec, ok := node.(*ast.TypeSpec)
		if !ok {
			return true
		}
		object, ok := spec.Type.(*ast.StructType)
		if !ok {
			return true
		}
		for _, field := range object.Fields.List {
			comment := field.Comment.Text() + field.Doc.Text()
			for _, name := range field.Names {
				c[dir][spec.Name.Name+"."+name.Name] = strings.Join(strings.Fields(withoutMarkers(comment)), " ")
			}
		}
		return true
	})
}

// withoutMarkers removes the lines that are markers for code generators. Like controller-gen, it also removes
// everything after a line "---".
func withoutMarkers(text string) string {
	text, _, _ = strings.Cut(text, "\n---\n")
	var kept []string
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(strings.TrimSpace(line), "+") {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "")
}
