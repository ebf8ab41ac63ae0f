package kustomize_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
)

func TestBuild_FetchesNothing(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s was fetched", r.URL) }))
	defer server.Close()
	const plugin = "{apiVersion: builtin, kind: PatchTransformer, metadata: {name: a}, path: 'URL/patch.yaml'}"
	for name, files := range map[string]map[string]string{
		"a resource":            {"kustomization.yaml": "resources: ['URL/a.yaml']"},
		"a Git repository":      {"kustomization.yaml": "bases: ['git::URL/org/repo//base?ref=v1']"},
		"a base of a base":      {"kustomization.yaml": "resources: [base]", "base/Kustomization": "Resources: ['URL/a.yaml']"},
		"a patch":               {"kustomization.yaml": "patches: [{path: 'URL/a.yaml'}]"},
		"a generator's file":    {"kustomization.yaml": "configMapGenerator: [{name: a, files: ['key=URL/a']}]"},
		"a plugin":              {"kustomization.yaml": "transformers: [plugin.yaml]", "plugin.yaml": plugin},
		"a plugin given inline": {"kustomization.yaml": `transformers: ["` + plugin + `"]`},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := new(kustomize.Builder).Build(writeFiles(t, files, server.URL), "shop", kustomize.Options{})
			if remote, ok := errors.AsType[*kustomize.RemoteError](err); !ok || !strings.Contains(remote.Reference, server.URL) {
				t.Errorf("got %v", err)
			}
		})
	}
	t.Run("a URL that is only data", func(t *testing.T) {
		dir := writeFiles(t, map[string]string{"kustomization.yaml": "configMapGenerator: [{name: a, literals: ['url=URL']}]\ncommonAnnotations: {docs: 'URL'}"}, server.URL)
		documents, err := new(kustomize.Builder).Build(dir, "shop", kustomize.Options{})
		if err != nil || len(documents) != 1 || documents[0].Object.Namespace != "shop" {
			t.Errorf("got %v, %v", documents, err)
		}
	})
}

// writeFiles writes the files to a new directory, with url in place of URL.
func writeFiles(t *testing.T, files map[string]string, url string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(strings.ReplaceAll(text, "URL", url)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestBuild_RejectsFileThatKustomizeReadsInPart(t *testing.T) {
	const two = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n---\napiVersion: v1\nkind: Pod\nmetadata: {name: b}\n"
	for name, test := range map[string]struct {
		text     string
		rejected bool
	}{
		"LF":                 {two, false},
		"CRLF":               {strings.ReplaceAll(two, "\n", "\r\n"), false},
		"CR":                 {strings.ReplaceAll(two, "\n", "\r"), true},
		"UTF-16":             {"\xff\xfe" + strings.Join(strings.Split(two, ""), "\x00") + "\x00", true},
		"CR after a comment": {strings.ReplaceAll("# a\n"+two, "\n", "\r"), true},
		"U+2028":             {strings.ReplaceAll(two, "\n", "\u2028"), true},
		"end markers":        {strings.ReplaceAll(two, "---", "..."), true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := writeFiles(t, map[string]string{"kustomization.yaml": "resources: [pods.yaml]", "pods.yaml": test.text}, "")
			documents, err := new(kustomize.Builder).Build(dir, "shop", kustomize.Options{})
			if test.rejected && (err == nil || !strings.Contains(err.Error(), "would ignore")) || !test.rejected && len(documents) != 2 {
				t.Errorf("got %d objects and error %v; want rejected = %t", len(documents), err, test.rejected)
			}
		})
	}
}
