package root_test

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// shape is the subset of JSON Schema that the schemas in docs use.
type shape struct {
	Type                 string
	Ref                  string `json:"$ref"`
	Items                *shape
	Properties           map[string]*shape
	AdditionalProperties json.RawMessage
	Required             []string
	Defs                 map[string]*shape `json:"$defs"`
}

// violations validates a report against the schema of a command, and returns the errors.
func violations(t *testing.T, command, report string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(schemas, command+".json"))
	if err != nil {
		t.Fatal(err)
	}
	root := &shape{}
	if err := json.Unmarshal(text, root); err != nil {
		t.Fatal(err)
	}
	var value any
	if err := json.Unmarshal([]byte(report), &value); err != nil {
		t.Fatalf("%v in %s", err, report)
	}
	v := &validator{root: root}
	v.check(root, value, command)
	return v.wrong
}

type validator struct {
	root  *shape
	wrong []string
}

func (v *validator) fail(path, format string, values ...any) {
	v.wrong = append(v.wrong, path+": "+fmt.Sprintf(format, values...))
}

func (v *validator) check(s *shape, value any, path string) {
	if s.Ref != "" {
		s = v.root.Defs[strings.TrimPrefix(s.Ref, "#/$defs/")]
	}
	if s != nil && s.Type == "" {
		return
	}
	if s == nil || !hasType(s.Type, value) {
		v.fail(path, "%v is not of type %s", value, s.Type)
		return
	}
	switch value := value.(type) {
	case []any:
		for i, item := range value {
			v.check(s.Items, item, fmt.Sprintf("%s[%d]", path, i))
		}
	case map[string]any:
		v.object(s, value, path)
	}
}

func (v *validator) object(s *shape, value map[string]any, path string) {
	for _, name := range s.Required {
		if _, ok := value[name]; !ok {
			v.fail(path, "%s is missing", name)
		}
	}
	for name, field := range value {
		property := s.Properties[name]
		if property == nil && string(s.AdditionalProperties) != "false" {
			property = &shape{}
			if err := json.Unmarshal(s.AdditionalProperties, property); err != nil {
				property = nil
			}
		}
		if property == nil {
			v.fail(path, "%s is not in the schema", name)
			continue
		}
		v.check(property, field, path+"."+name)
	}
}

func hasType(kind string, value any) bool {
	switch value := value.(type) {
	case string:
		return kind == "string"
	case bool:
		return kind == "boolean"
	case float64:
		return kind == "number" || kind == "integer" && value == math.Trunc(value)
	case []any:
		return kind == "array"
	case map[string]any:
		return kind == "object"
	default:
		return false
	}
}
