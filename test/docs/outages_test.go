package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// testsIn returns the names of the tests in a directory.
func testsIn(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root(t), dir, "*_test.go"))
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

func TestOutages_NamesEveryFaultTest(t *testing.T) {
	named := regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(read(t, "docs/operations/outages.md"), -1)
	var documented []string
	for _, match := range named {
		documented = append(documented, match[1])
	}
	faults := testsIn(t, "test/fault")
	if len(faults) < 15 {
		t.Fatalf("found only %d tests in test/fault", len(faults))
	}
	for _, name := range faults {
		if !slices.Contains(documented, name) {
			t.Errorf("docs/operations/outages.md lacks %s", name)
		}
	}
	known := append(faults, testsIn(t, "cmd/affinity-webhook/internal/httpserver")...)
	for _, name := range documented {
		if !slices.Contains(known, name) {
			t.Errorf("docs/operations/outages.md names %s, which does not exist", name)
		}
	}
}
