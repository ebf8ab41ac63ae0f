// Package docs_test checks that the documentation matches the code.
package docs_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

func root(t *testing.T) string {
	t.Helper()
	dir, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root(t), name))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// markdownFiles returns the paths of all documents, relative to the repository root.
func markdownFiles(t *testing.T) []string {
	t.Helper()
	var files []string
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "charts/*/README.md", "cmd/*/README.md", "config/samples/README.md", "test/README.md"} {
		matches, err := fs.Glob(os.DirFS(root(t)), pattern)
		if err != nil || len(matches) == 0 {
			t.Fatalf("%s: %d files, %v", pattern, len(matches), err)
		}
		files = append(files, matches...)
	}
	return files
}

// The release tool takes the notes of an untagged build from this section, as in make test-upgrade.
func TestChangelog_HasUnreleasedSection(t *testing.T) {
	if !strings.Contains(read(t, "CHANGELOG.md"), "\n## Unreleased\n") {
		t.Error("CHANGELOG.md needs the heading Unreleased, even if that section is empty")
	}
}

// Argo CD calls an Application Healthy while its Deployment is still missing. A DaemonSet that is created then gets no class.
func TestArgoGuide_WaitsUntilTheServerIsSynced(t *testing.T) {
	_, rest, _ := strings.Cut(read(t, "docs/guides/integrations.md"), "On a new cluster")
	sentence, _, _ := strings.Cut(rest, ". ")
	if !strings.Contains(sentence, "Synced and Healthy") {
		t.Errorf("the guide must wait for both conditions, but says: %q", sentence)
	}
}
