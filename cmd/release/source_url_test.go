package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestCharts_LinkToSource(t *testing.T) {
	folder := t.TempDir()
	if err := makeSampleRelease(t.Context(), t.TempDir(), folder); err != nil {
		t.Fatal(err)
	}
	helm := filepath.Join(project, "bin", "helm")
	for _, name := range published {
		archive := filepath.Join(folder, name+"-0.0.3.tgz")
		if chart := runProgram(t, helm, "show", "chart", archive); !strings.Contains(chart, "\nhome: "+sampleSourceURL+"\n") {
			t.Errorf("%s does not name its source:\n%s", name, chart)
		}
		readme := runProgram(t, helm, "show", "readme", archive)
		hasRelativeLink := strings.Count(readme, "](") != strings.Count(readme, "](https://")
		if hasRelativeLink || !strings.Contains(readme, "]("+sampleSourceURL+"/blob/v0.0.3/docs/") {
			t.Errorf("the README of %s does not link to the manual of the release:\n%s", name, readme)
		}
	}
}

func TestRelease_WithoutSourceURLHasNoKrewManifest(t *testing.T) {
	root, folder := t.TempDir(), t.TempDir()
	if err := writeSampleProject(t.Context(), root); err != nil {
		t.Fatal(err)
	}
	r := &release{version: "v0.0.3", folder: folder, repository: repository}
	if err := makeRelease(t.Context(), root, r, []string{here}); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(folder, "affinity.yaml")); !os.IsNotExist(err) {
		t.Errorf("got %v, want no manifest, because it would have nowhere to download from", err)
	}
}

// The linker ignores -X for an unknown variable, so the test builds a program with the real
// declaration, in a package with the real path.
func TestCompile_SetsSourceURL(t *testing.T) {
	const (
		module      = "github.com/cozystack/affinityclass"
		dir         = "cmd/affinityctl/internal/repository/check"
		declaration = "\nvar sourceURL = \"https://github.com/cozystack/affinityclass\"\n"
	)
	source, err := os.ReadFile(filepath.Join(project, dir, "sarif.go"))
	if err != nil || !strings.Contains(string(source), declaration) {
		t.Fatalf("%s no longer declares sourceURL; update sourceURLVariable: %v", dir, err)
	}
	r := &release{source: t.TempDir(), sourceURL: sampleSourceURL}
	err = writeFiles(r.source, map[string]string{
		"go.mod":                  "module " + module + "\ngo 1.26.0\n",
		dir + "/sarif.go":         "package check\nimport \"os\"" + declaration + "func Print() { os.Stdout.WriteString(sourceURL) }\n",
		"cmd/affinityctl/main.go": "package main\nimport \"" + module + "/" + dir + "\"\nfunc main() { check.Print() }\n",
	})
	if err != nil {
		t.Fatal(err)
	}

	p := program{name: client, os: runtime.GOOS, arch: runtime.GOARCH, path: filepath.Join(t.TempDir(), client)}
	if err := r.compile(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	if got := runProgram(t, p.path); got != sampleSourceURL {
		t.Errorf("got %q, want %q", got, sampleSourceURL)
	}
}
