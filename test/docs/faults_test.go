package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// testsIn are the names of the tests of a folder.
func testsIn(t *testing.T, folder string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root(t), folder, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`(?m)^func (Test\w+)\(t `).FindAllSubmatch(text, -1) {
			names = append(names, string(match[1]))
		}
	}
	return names
}

func TestEachFaultHasItsRowAndEachRowItsTest(t *testing.T) {
	named := regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(read(t, "docs/faults.md"), -1)
	var told []string
	for _, match := range named {
		told = append(told, match[1])
	}
	faults := testsIn(t, "test/fault")
	if len(faults) < 15 {
		t.Fatalf("only %d tests of faults were found", len(faults))
	}
	for _, name := range faults {
		if !slices.Contains(told, name) {
			t.Errorf("docs/faults.md lacks %s", name)
		}
	}
	known := append(faults, testsIn(t, "cmd/affinity-webhook/internal/httpserver")...)
	for _, name := range told {
		if !slices.Contains(known, name) {
			t.Errorf("docs/faults.md names %s, which is no test", name)
		}
	}
}
