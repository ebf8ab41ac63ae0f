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

var joinContinuations = strings.NewReplacer("\\\n", " ", "&&\n", "&& ")

// documentedCommands returns, by document, the lines of sh code blocks that start with the word first.
func documentedCommands(t *testing.T, first string) map[string][]string {
	t.Helper()
	var documents []string
	for _, pattern := range []string{"../../*.md", "../../docs/*.md", "../../docs/*/*.md"} {
		matches, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		documents = append(documents, matches...)
	}
	lines := map[string][]string{}
	for _, document := range documents {
		text, err := os.ReadFile(document)
		if err != nil {
			t.Fatal(err)
		}
		for _, block := range shellBlock.FindAllStringSubmatch(string(text), -1) {
			for line := range strings.SplitSeq(joinContinuations.Replace(block[1]), "\n") {
				if strings.HasPrefix(line, first+" ") {
					name := strings.TrimPrefix(document, "../../")
					lines[name] = append(lines[name], line)
				}
			}
		}
	}
	return lines
}

// There is no cluster, so a command that needs one passes if it gets as far as connecting.
func TestDocs_AffinityctlCommandsRun(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: starts a process for every documented command")
	}
	bin, commands := program(t), documentedCommands(t, "affinityctl")
	if len(commands) < 3 {
		t.Fatalf("only %d documents have commands", len(commands))
	}
	for document, lines := range commands {
		t.Run(document, func(t *testing.T) {
			folder := copyOf(t, "testdata/examples")
			if err := os.CopyFS(filepath.Join(folder, "config/samples"), os.DirFS("../../config/samples")); err != nil {
				t.Fatal(err)
			}
			for _, line := range lines {
				code, out := try(t, bin, folder, line)
				if !slices.Contains([]int{0, exit.CodeNegative, exit.CodeNoCapacity, exit.CodeUnavailable}, code) {
					t.Errorf("%s: exit code %d\n%s", line, code, out)
				}
			}
		})
	}
}

func TestDocs_MakeTargetsExist(t *testing.T) {
	for document, lines := range documentedCommands(t, "make") {
		for _, line := range lines {
			dry := exec.CommandContext(t.Context(), "sh", "-c", "make --dry-run "+strings.TrimPrefix(line, "make "))
			dry.Dir = "../.."
			if out, err := dry.CombinedOutput(); err != nil {
				t.Errorf("%s: %s: %v\n%s", document, line, err, out)
			}
		}
	}
}
