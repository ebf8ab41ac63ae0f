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
	return DocumentedCommands(t, "docs/operations/outages.md", heading)
}

// DocumentedCommands returns the shell commands between a heading of a page and the next one. The page's
// path is relative to the repository root.
func DocumentedCommands(t *testing.T, page, heading string) []string {
	t.Helper()
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, page))
	if err != nil {
		t.Fatal(err)
	}
	_, section, found := strings.Cut(string(text), "\n"+heading)
	if !found {
		t.Fatalf("%s has no heading %s", page, heading)
	}
	section, _, _ = strings.Cut(section, "\n#")
	var commands []string
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)\n```").FindAllStringSubmatch(section, -1) {
		commands = append(commands, strings.Split(block[1], "\n")...)
	}
	if len(commands) == 0 {
		t.Fatalf("%s has no command under %s", page, heading)
	}
	return commands
}
