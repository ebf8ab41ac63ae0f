package docs_test

import (
	"io/fs"
	"os"
	"regexp"
	"testing"
)

// namespaceManifest matches a Namespace in YAML or JSON, and the kubectl command that prints an empty one.
var namespaceManifest = regexp.MustCompile(`\bkind"?: *["']?Namespace\b|create (namespace|ns) [^|&\n]*--dry-run`)

// Applying a Namespace removes the labels that an earlier apply has set and the new manifest omits. A reservation
// depends on one of them, the Pod Security level.
func TestRecipes_HaveNoNamespaceManifest(t *testing.T) {
	files := markdownFiles(t)
	err := fs.WalkDir(os.DirFS(root(t)), "config/samples", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}

	for _, file := range files {
		if found := namespaceManifest.FindString(read(t, file)); found != "" {
			t.Errorf("%s has %q; use kubectl create, label and annotate, which keep the other labels of a namespace", file, found)
		}
	}
}
