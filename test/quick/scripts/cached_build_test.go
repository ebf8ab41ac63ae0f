package scripts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// goStandIn builds a program that consists of the Go version and main.go.
const goStandIn = `#!/usr/bin/env bash
if [ "$1" = env ]; then echo "$VERSION"; exit; fi
{ printf '%s ' "$VERSION"; cat main.go; } >"${@: -2:1}"
chmod +x "${@: -2:1}"
! grep -q broken main.go
`

// Each step runs in a new checkout, in which the program is a link to another file.
func TestCachedBuild(t *testing.T) {
	home := t.TempDir()
	writeExecutable(t, filepath.Join(home, "go"), goStandIn)
	for _, step := range []struct {
		name, version, source, flag string
		wantBuild                   bool
		wantProgram                 string
	}{
		{"first build", "go1", "a", "-v", true, "go1 a"},
		{"same inputs", "go1", "a", "-v", false, "go1 a"},
		{"other source", "go1", "b", "-v", true, "go1 b"},
		{"other Go", "go2", "b", "-v", true, "go2 b"},
		{"other flag", "go2", "b", "-x", true, "go2 b"},
		{"failure", "go1", "broken", "-v", true, "linked"},
		{"a failure is not cached", "go1", "broken", "-v", true, "linked"},
	} {
		checkout := t.TempDir()
		for name, text := range map[string]string{"go.mod": "", "go.sum": "", "main.go": step.source, "target": "linked"} {
			writeExecutable(t, filepath.Join(checkout, name), text)
		}
		program := filepath.Join(checkout, "program")
		objects.Must(t, os.Symlink("target", program))

		command := exec.CommandContext(t.Context(), toolPath(t, "cached-build.sh"), program, "2", checkout, ".", step.flag)
		command.Env = []string{"PATH=" + home + ":" + os.Getenv("PATH"), "HOME=" + home, "VERSION=" + step.version}
		out, err := command.CombinedOutput()

		built, failed := strings.Contains(string(out), "build program"), err != nil
		if built != step.wantBuild || failed != (step.source == "broken") {
			t.Errorf("%s: got %v and the output %q", step.name, err, out)
		}
		for name, want := range map[string]string{"program": step.wantProgram, "target": "linked"} {
			got, err := os.ReadFile(filepath.Join(checkout, name))
			if err != nil || string(got) != want {
				t.Errorf("%s: %s is %q (%v), want %q", step.name, name, got, err, want)
			}
		}
	}
}
