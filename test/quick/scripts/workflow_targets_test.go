package scripts_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestWorkflowTargets(t *testing.T) {
	for _, tt := range []struct {
		name, workflow string
		wantError      string
	}{
		{"existing names", "- run: .ci/run && make test-large DIRS='cmd test/quick' # make nothing\n- run: bin/release publish\n", ""},
		{"removed directory in a matrix", "command:\n  - make test-large DIRS='cmd internal'\n", `found no tests in "internal"`},
		{"removed target", "- run: make help removed\n", "make help removed"},
		{"removed target in a script", "- run: |\n    true && make help \\\n      removed || exit\n", "removed"},
		{"removed stage", "GOGC=300 stage make removed\n", "make removed"},
		{"removed script", "- run: test/tools/removed.sh now\n", "test/tools/removed.sh does not exist"},
		{"removed working directory", "  working-directory: test/removed\n", "test/removed does not exist"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "workflow.yml")
			objects.Must(t, os.WriteFile(file, []byte(tt.workflow), 0o644))

			out, err := exec.CommandContext(t.Context(), toolPath(t, "workflow-targets.sh"), file).CombinedOutput()

			failed, wantFailure := err != nil, tt.wantError != ""
			if failed != wantFailure || !strings.Contains(string(out), tt.wantError) {
				t.Errorf("got %v and the output %q, want the error %q", err, out, tt.wantError)
			}
		})
	}
}
