package scripts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Stand-ins replace uname and go. The directory has no scripts, so a step before the check would fail first.
func TestMake_StopsAtOnceOnMacOS(t *testing.T) {
	dir := t.TempDir()
	writeExecutable(t, filepath.Join(dir, "uname"), "#!/bin/sh\necho Darwin\n")
	writeExecutable(t, filepath.Join(dir, "go"), "#!/bin/sh\n")

	for target, needsLinux := range map[string]bool{"test": true, "demo": true, "control-plane": true, "install-cli": false} {
		command := exec.CommandContext(t.Context(), "make", "--file", toolPath(t, "../../Makefile"), target)
		command.Dir = dir
		command.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}

		out, err := command.CombinedOutput()

		if (err != nil) != needsLinux || strings.Contains(string(out), "make "+target+" needs Linux") != needsLinux {
			t.Errorf("make %s: got %v and the output:\n%s", target, err, out)
		}
	}
}

// make --dry-run prints the commands without running them.
func TestMakeTest_SelectsDirectories(t *testing.T) {
	for _, tt := range []struct {
		variable, want, unwanted string
		fails                    bool
	}{
		{variable: "DIRS=", want: "./test/quick/parity", unwanted: "./test/integration"},
		{variable: "DIRS=webhook", want: "./webhook/review", unwanted: "./cmd/"},
		{variable: "DIRS=webhook mistyped", want: `no tests without a control plane in "mistyped"`, unwanted: "./webhook", fails: true},
		{variable: "DIRS=test/integration", want: `no tests without a control plane in "test/integration"`, unwanted: "test.sh", fails: true},
		{variable: "SIZE=large", want: "SIZE must be sample or full", unwanted: "test.sh", fails: true},
	} {
		command := exec.CommandContext(t.Context(), "make", "--dry-run", "test", tt.variable)
		command.Dir = filepath.Dir(toolPath(t, "../../Makefile"))
		command.Env = append(os.Environ(), "MAKEFLAGS=", "DIRS=", "SIZE=sample") // those of the make that runs this test

		out, err := command.CombinedOutput()

		if (err != nil) != tt.fails || !strings.Contains(string(out), tt.want) || strings.Contains(string(out), tt.unwanted) {
			t.Errorf("make test %s: got %v, want %q and no %q in the output:\n%s", tt.variable, err, tt.want, tt.unwanted, out)
		}
	}
}
