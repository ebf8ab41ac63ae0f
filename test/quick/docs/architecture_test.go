package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const architecturePage = "docs/architecture.md"

// packagePath matches a code span that is a directory path from the repository root.
var packagePath = regexp.MustCompile("`((?:affinityclass|cmd|config|lineage|test|webhook)(?:/[a-z0-9-]+)*)/?`")

// documentedPackages returns the directories that the architecture page and the steps for common changes name.
func documentedPackages(t *testing.T) []string {
	t.Helper()
	_, steps, _ := strings.Cut(read(t, "CONTRIBUTING.md"), "\n## Common changes\n")
	steps, _, _ = strings.Cut(steps, "\n## ")

	var dirs []string
	for _, match := range packagePath.FindAllStringSubmatch(read(t, architecturePage)+steps, -1) {
		dirs = append(dirs, match[1])
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

func TestArchitecture_NamedPackagesExist(t *testing.T) {
	for _, dir := range documentedPackages(t) {
		if _, err := os.Stat(filepath.Join(root(t), dir)); err != nil {
			t.Errorf("%s or CONTRIBUTING.md names %s: %v", architecturePage, dir, err)
		}
	}
}
