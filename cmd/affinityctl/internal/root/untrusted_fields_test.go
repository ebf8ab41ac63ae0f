package root_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

const forgedLine = "\nforged: kubectl delete namespace shop\x1b[2J"

// forgeEachString appends forgedLine to each string of a JSON value in turn, and adds it as a key to
// each object. It calls visit with the path of each change, and then undoes the change.
func forgeEachString(value any, path string, set func(any), visit func(path string)) {
	switch value := value.(type) {
	case string:
		set(value + forgedLine)
		visit(path)
		set(value)
	case []any:
		for i := range value {
			forgeEachString(value[i], path+"[]", func(v any) { value[i] = v }, visit)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			forgeEachString(value[key], path+"."+key, func(v any) { value[key] = v }, visit)
		}
		value[forgedLine] = "x"
		visit(path + " (key)")
		delete(value, forgedLine)
	}
}

func TestOutput_NoStringFieldForgesALine(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs every command for every field")
	}
	t.Parallel()
	seed := draws.Seed(t)
	for n, line := range []string{
		"status --snapshot", "why deployment/web -n shop --snapshot", "why pod/web-0 -n shop --snapshot", "classes dc1 --snapshot", "check -f",
		"workloads --snapshot", "workloads deployment/web --snapshot", "tenants --snapshot", "nodes n1 --snapshot", "audit --snapshot", "denials --snapshot",
		"lineage pod/web-0 -n shop --snapshot", "depends pod/web-0 -n shop --snapshot", "drain n1 --snapshot", "maintain n1 --snapshot",
		"preview deployment/web -n shop --explain --snapshot", "binary find -f", "impact -f " + clitest.ChangeManifest + " --snapshot",
	} {
		t.Run(line, func(t *testing.T) {
			t.Parallel()
			documents, err := manifest.Read("input", strings.NewReader(clitest.ReadSnapshot(t, "testdata/untrusted.yaml")))
			if err != nil {
				t.Fatal(err)
			}
			objects := make([]any, len(documents))
			for i := range documents {
				if err := json.Unmarshal(documents[i].JSON, &objects[i]); err != nil {
					t.Fatal(err)
				}
			}
			run := func() (code int, printed string) {
				input, err := json.Marshal(map[string]any{"apiVersion": "v1", "kind": "List", "items": objects})
				if err != nil {
					t.Fatal(err)
				}
				code, out, errs := clitest.Invoke(t, string(input), append(strings.Fields(line), "-")...)
				return code, out + errs
			}
			if code, printed := run(); code == 2 {
				t.Fatalf("the unchanged input is rejected: %s", printed)
			}
			random := rand.New(rand.NewPCG(seed, uint64(n)))
			for i, object := range objects {
				forgeEachString(object, fmt.Sprintf("%s %s: ", documents[i].Object.Kind, documents[i].Object.Name), nil, func(path string) {
					// An ordinary run tries a quarter of the fields with each command.
					if random.IntN(draws.Sample(40, draws.Size(4, 1))) != 0 {
						return
					}
					_, printed := run()
					for text := range strings.Lines(printed) {
						if strings.HasPrefix(strings.TrimSpace(text), "forged:") || strings.Contains(text, "\x1b") {
							t.Errorf("%s: %q", path, text)
							return
						}
					}
				})
			}
		})
	}
}
