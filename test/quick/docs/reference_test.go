package docs_test

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// findInSource returns the first submatch of every match in the product's Go files.
func findInSource(t *testing.T, pattern *regexp.Regexp) []string {
	t.Helper()
	var found []string
	for _, dir := range []string{"affinityclass", "cmd", "lineage", "webhook"} {
		err := fs.WalkDir(os.DirFS(root(t)), dir, func(path string, _ fs.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
				for _, match := range pattern.FindAllStringSubmatch(read(t, path), -1) {
					found = append(found, match[1])
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(found) == 0 {
		t.Fatalf("nothing in the source matches %s", pattern)
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func TestLabelReference_ListsEveryKey(t *testing.T) {
	page := read(t, "docs/reference/labels-and-annotations.md")
	for _, key := range findInSource(t, regexp.MustCompile(`= +"([a-z.]*(?:cozystack|fluxcd)\.io/[a-z.-]*)"`)) {
		// The bare prefix is not a key.
		if key != "affinity.cozystack.io/" && !strings.Contains(page, "`"+key+"`") && !strings.Contains(page, "`"+key+"<") {
			t.Errorf("docs/reference/labels-and-annotations.md does not list %s", key)
		}
	}
}

func TestOperatorReference_ListsEveryKindWithPods(t *testing.T) {
	page := read(t, "docs/reference/operators.md")
	kinds := workload.Operators().Kinds()
	if len(kinds) == 0 {
		t.Fatal("the operator table is empty")
	}
	for _, kind := range kinds {
		if !strings.Contains(page, "`"+kind.Kind+"`") {
			t.Errorf("docs/reference/operators.md does not list %s", kind)
		}
	}
}
