package main

import (
	"runtime"
	"strings"
	"testing"
)

// licensesOf returns the third-party licenses of a program that links one package of a library. The
// library also has the given files.
func licensesOf(t *testing.T, libraryFiles map[string]string) (string, error) {
	t.Helper()
	files := map[string]string{
		"go.mod":                        "module example.org/small\ngo 1.26.0\nrequire example.org/library v1.2.3\nreplace example.org/library => ./library\n",
		"LICENSE":                       "our license",
		"cmd/affinityctl/main.go":       "package main\nimport _ \"example.org/library/copied/linked\"\nfunc main() {}\n",
		"library/go.mod":                "module example.org/library\n",
		"library/copied/linked/code.go": "package linked\n",
	}
	for name, text := range libraryFiles {
		files["library/"+name] = text
	}
	r := &release{source: t.TempDir()}
	if err := writeFiles(r.source, files); err != nil {
		t.Fatal(err)
	}
	text, err := r.thirdPartyLicenses(t.Context(), program{name: client, os: runtime.GOOS, arch: runtime.GOARCH})
	return string(text), err
}

func TestThirdPartyLicenses_CoverLinkedCode(t *testing.T) {
	got, err := licensesOf(t, map[string]string{
		"LICENSE.txt":              "the library's license",
		"NOTICE":                   "its notice",
		"copied/COPYING":           "the license of copied code",
		"copied/linked/license.go": "package linked // source code",
		"unused/LICENSE":           "the license of unused code",
	})
	if err != nil {
		t.Fatal(err)
	}

	for _, want := range []string{
		"The Go Authors",
		"example.org/library@v1.2.3/LICENSE.txt =====\n\nthe library's license\n",
		"example.org/library@v1.2.3/NOTICE =====\n\nits notice\n",
		"example.org/library@v1.2.3/copied/COPYING =====\n\nthe license of copied code\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the licenses lack %q", want)
		}
	}
	for _, unwanted := range []string{"our license", "package linked", "unused code"} {
		if strings.Contains(got, unwanted) {
			t.Errorf("the licenses contain %q", unwanted)
		}
	}
}

func TestThirdPartyLicenses_RejectModuleWithoutLicense(t *testing.T) {
	const want = "module example.org/library@v1.2.3 has no license file"
	if _, err := licensesOf(t, nil); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
