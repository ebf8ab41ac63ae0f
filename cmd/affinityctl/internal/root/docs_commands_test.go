package root_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
)

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// typed are the lines that documents have people type and that begin with a word, by
// document and in their order.
func typed(t *testing.T, first string) map[string][]string {
	t.Helper()
	documents, err := filepath.Glob("../../docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	top, err := filepath.Glob("../../*.md")
	if err != nil {
		t.Fatal(err)
	}
	lines := map[string][]string{}
	for _, document := range append(documents, top...) {
		text, err := os.ReadFile(document)
		if err != nil {
			t.Fatal(err)
		}
		for _, block := range shellBlock.FindAllStringSubmatch(string(text), -1) {
			for line := range strings.SplitSeq(strings.ReplaceAll(block[1], "\\\n", " "), "\n") {
				if strings.HasPrefix(line, first+" ") {
					name := filepath.Base(document)
					lines[name] = append(lines[name], line)
				}
			}
		}
	}
	return lines
}

// What needs a cluster finds none; all else of the command was right then.
func TestCommandsOfTheDocumentsRun(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a process for every documented command")
	}
	bin, typed := program(t), typed(t, "affinityctl")
	if len(typed) < 3 {
		t.Fatalf("only %d documents have commands", len(typed))
	}
	for document, lines := range typed {
		t.Run(document, func(t *testing.T) {
			folder := copyOf(t, "testdata/examples")
			for _, line := range lines {
				code, out := try(t, bin, folder, line)
				if !slices.Contains([]int{0, exit.CodeNegative, exit.CodeNoCapacity, exit.CodeUnavailable}, code) {
					t.Errorf("%s: exit code %d\n%s", line, code, out)
				}
			}
		})
	}
}

func TestTargetsOfTheDocumentsAreThere(t *testing.T) {
	for document, lines := range typed(t, "make") {
		for _, line := range lines {
			command, _, _ := strings.Cut(line, "#")
			dry := exec.CommandContext(t.Context(), "make", append([]string{"--dry-run"}, strings.Fields(command)[1:]...)...)
			dry.Dir = "../.."
			if out, err := dry.CombinedOutput(); err != nil {
				t.Errorf("%s: %s: %v\n%s", document, line, err, out)
			}
		}
	}
}
