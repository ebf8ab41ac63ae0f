package harness

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// OutageCommands returns the shell commands between a heading of docs/operations/outages.md and the next one.
func OutageCommands(t *testing.T, heading string) []string {
	t.Helper()
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, "docs/operations/outages.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, section, found := strings.Cut(string(text), "\n"+heading)
	if !found {
		t.Fatalf("docs/operations/outages.md has no heading %s", heading)
	}
	section, _, _ = strings.Cut(section, "\n#")
	var commands []string
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(section, -1) {
		commands = append(commands, strings.Split(block[1], "\n")...)
	}
	if len(commands) == 0 {
		t.Fatalf("docs/operations/outages.md has no command under %s", heading)
	}
	return commands
}
