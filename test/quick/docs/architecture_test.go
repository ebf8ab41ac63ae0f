package docs_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const architecturePage = "docs/architecture.md"

// packagePath matches a code span that is a directory path from the repository root.
var packagePath = regexp.MustCompile("`((?:affinityclass|cmd|config|lineage|test|webhook)(?:/[a-z0-9-]+)*)/?`")

// documentedPackages returns the directories that the architecture page names.
func documentedPackages(t *testing.T) []string {
	t.Helper()
	var dirs []string
	for _, match := range packagePath.FindAllStringSubmatch(read(t, architecturePage), -1) {
		dirs = append(dirs, match[1])
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

func TestArchitecture_NamedPackagesExist(t *testing.T) {
	for _, dir := range documentedPackages(t) {
		if _, err := os.Stat(filepath.Join(root(t), dir)); err != nil {
			t.Errorf("%s names %s: %v", architecturePage, dir, err)
		}
	}
}

func TestArchitecture_NamesPublicPackages(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "./affinityclass/...", "./cmd/...", "./config/...", "./lineage/...", "./webhook/...")
	list.Dir = root(t)
	out, err := list.Output()
	if err != nil {
		t.Fatalf("list packages: %v", err)
	}
	documented := documentedPackages(t)
	for importPath := range strings.FieldsSeq(string(out)) {
		dir := strings.TrimPrefix(importPath, "github.com/cozystack/affinityclass/")
		if !slices.Contains(strings.Split(dir, "/"), "internal") && !slices.Contains(documented, dir) {
			t.Errorf("%s does not name the public package `%s`", architecturePage, dir)
		}
	}
}
