package scripts_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// A module with another toolchain would compile every dependency again, and could miss a security fix of Go.
func TestModules_NameTheSameToolchain(t *testing.T) {
	toolchainOf := func(path string) string {
		text, err := os.ReadFile(path)
		objects.Must(t, err)
		return string(regexp.MustCompile(`(?m)^toolchain .*`).Find(text))
	}
	want := toolchainOf("../../../go.mod")
	if want == "" {
		t.Fatal("go.mod names no toolchain")
	}

	for depth := range 4 {
		for _, top := range []string{"cmd", "test"} {
			paths, err := filepath.Glob("../../../" + top + strings.Repeat("/*", depth) + "/go.mod")
			objects.Must(t, err)
			for _, path := range paths {
				if got := toolchainOf(path); got != want {
					t.Errorf("%s has %q, want %q", path, got, want)
				}
			}
		}
	}
}
