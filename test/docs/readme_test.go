package docs_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/controlplane"
)

// The demo checks the output of each command that it runs.
func TestReadme_DemoRunsTheSuggestedCommands(t *testing.T) {
	section, _, _ := strings.Cut(textFrom(t, "README.md", "## Run the demo"), "\n## ")
	commands := regexp.MustCompile(`(?m)^(affinityctl .*?) +#`).FindAllStringSubmatch(section, -1)
	if len(commands) == 0 {
		t.Fatal("the README suggests no command for the demo cluster")
	}
	demo := read(t, "test/demo/questions.go")
	for _, command := range commands {
		if !strings.Contains(demo, `"`+command[1]+`"`) {
			t.Errorf("the demo does not run %s", command[1])
		}
	}
}

// TestQuickstart_WorksOnControlPlane compares the quickstart's denial with real output.
func TestReadme_ShowsTheQuickstartDenial(t *testing.T) {
	denial := fencedBlock.FindStringSubmatch(textFrom(t, "README.md", "If the class does not reach a Pod"))[2]
	if !strings.HasPrefix(denial, "AffinityClass ") || !strings.Contains(read(t, "docs/quickstart.md"), denial) {
		t.Errorf("the README's denial is not in the quickstart's output:\n%s", denial)
	}
}

// pathWith returns a PATH that starts with the directories of the named built programs.
func pathWith(t *testing.T, programs ...string) string {
	t.Helper()
	var dirs []string
	for _, name := range programs {
		path, err := controlplane.Binary(name)
		if err != nil {
			t.Fatal(err)
		}
		dirs = append(dirs, filepath.Dir(path))
	}
	return strings.Join(append(dirs, os.Getenv("PATH")), ":")
}
