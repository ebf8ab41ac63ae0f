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
