package install

import (
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestValuesSchema_DescribesEveryValue(t *testing.T) {
	type schema struct {
		Description string
		Properties  map[string]schema
	}
	text, err := os.ReadFile(currentChart + "/values.schema.json")
	must(t, err)
	var root schema
	must(t, yaml.Unmarshal(text, &root))
	if len(root.Properties) == 0 {
		t.Fatal("the schema has no properties")
	}
	var check func(path string, s schema)
	check = func(path string, s schema) {
		for name, property := range s.Properties {
			if property.Description == "" {
				t.Errorf("%s%s has no description", path, name)
			}
			check(path+name+".", property)
		}
	}
	check("", root)
}

func TestOwnerKinds_RejectSecretsWithoutSchemaValidation(t *testing.T) {
	for _, value := range []string{
		`ownerKinds=[{"group":"","resources":["secrets"]}]`,
		`extraOwnerKinds=[{"group":"","resources":["*"]}]`,
		`extraOwnerKinds=[{"group":"*","resources":["pods"]}]`,
	} {
		_, err := newInstaller(t).try("", "helm", "template", currentChart, "--skip-schema-validation", "--set-json", value)
		if err == nil || !strings.Contains(err.Error(), "must not name secrets or a wildcard") {
			t.Errorf("%s: got %v, want a failure", value, err)
		}
	}
}
