package operators

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/pruning"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"
)

// shipped lists the Go modules that contain the CRDs, each with its go.sum checksum.
var shipped = []struct{ module, sum, dir string }{
	{"github.com/cloudnative-pg/cloudnative-pg@v1.30.2", "h1:l/7my8Oz98KxP/lXd0RHSfXLhaQH0avJeKiMIK151iM=", "config/crd/bases"},
	{"github.com/percona/percona-server-mongodb-operator@v1.21.2", "h1:tpm+6VaZwAlXK3ekI1EP7H3qQy/zQgz793TMK+XaCrc=", "config/crd/bases"},
	{"github.com/prometheus-operator/prometheus-operator@v0.93.0", "h1:AohlYJT+En8TmNpAcEUJ3GsaJTAqfEBwHmGTVpRm/Io=", "example/prometheus-operator-crd"},
	{"github.com/elastic/cloud-on-k8s/v3@v3.5.0", "h1:sR4oj+gNnwI9hgsKhBwjUlx+5F2T/kND40hrzaogtek=", "config/crds/v1/resources"},
	{"knative.dev/serving@v0.51.0", "h1:yN2Q7eYqJgoPfZkATjoBZyGbZ2P1Qhns9HIMU4mF+to=", "config/core/300-resources"},
}

const resources = "../../../testdata/operators"

// The API server drops a field that the CRD does not define. The Pods would then run outside their
// class, although our table of operators reports that they satisfy it.
func TestOperators_FixturesMatchCRDs(t *testing.T) {
	schemas := definitions{}
	for _, from := range shipped {
		for _, file := range yamlFiles(t, filepath.Join(download(t, from.module, from.sum), from.dir)) {
			schemas.read(t, file)
		}
	}
	held, missing := 0, map[string]bool{}
	for _, file := range yamlFiles(t, resources) {
		for _, object := range objects(t, file) {
			versions, found := schemas[object.GroupVersionKind().GroupKind()]
			if !found {
				missing[object.GroupVersionKind().GroupKind().String()] = true
				continue
			}
			held++
			s, found := versions[object.GroupVersionKind().Version]
			if !found {
				t.Errorf("%s: %s has no version %s", filepath.Base(file), object.GetKind(), object.GetAPIVersion())
				continue
			}
			pruned := pruning.PruneWithOptions(object.Object, s, true, structural.UnknownFieldPathOptions{TrackUnknownFieldPaths: true})
			if len(pruned) > 0 {
				t.Errorf("%s: %s has no %s", filepath.Base(file), object.GetKind(), strings.Join(pruned, ", "))
			}
		}
	}
	t.Logf("%d resources were held to their definitions; no module comes with those of %s", held, strings.Join(slices.Sorted(maps.Keys(missing)), ", "))
	if held < 2*len(shipped) {
		t.Errorf("that is too few: each of %d modules defines a kind with a good and a bad resource", len(shipped))
	}
}

// download fetches a module's files. Nothing in it is compiled.
func download(t *testing.T, module, sum string) string {
	t.Helper()
	command := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", module)
	command.Dir = t.TempDir() // outside our module, so that it does not become a dependency
	out, err := command.Output()
	var got struct{ Dir, Sum, Error string }
	if err := errors.Join(err, json.Unmarshal(out, &got)); err != nil {
		t.Fatalf("get %s: %v: %s", module, err, got.Error)
	}
	if got.Sum != sum {
		t.Fatalf("%s has the checksum %s, want %s", module, got.Sum, sum)
	}
	return got.Dir
}

func yamlFiles(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no YAML in %s: %v", dir, err)
	}
	return files
}

// definitions holds the schemas of each kind, by version.
type definitions map[schema.GroupKind]map[string]*structural.Structural

func (d definitions) read(t *testing.T, file string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	definition := &apiextensionsv1.CustomResourceDefinition{}
	if err := yaml.Unmarshal(text, definition); err != nil || definition.Kind != "CustomResourceDefinition" {
		return // some directories also contain other files
	}
	kind := schema.GroupKind{Group: definition.Spec.Group, Kind: definition.Spec.Names.Kind}
	d[kind] = map[string]*structural.Structural{}
	for _, version := range definition.Spec.Versions {
		internal := &apiextensions.JSONSchemaProps{}
		if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(version.Schema.OpenAPIV3Schema, internal, nil); err != nil {
			t.Fatal(err)
		}
		s, err := structural.NewStructural(internal)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		d[kind][version.Name] = s
	}
}

func objects(t *testing.T, file string) []*unstructured.Unstructured {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var all []*unstructured.Unstructured
	for document := range strings.SplitSeq(string(text), "\n---\n") {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &object.Object); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if object.GetKind() != "" {
			all = append(all, object)
		}
	}
	return all
}
