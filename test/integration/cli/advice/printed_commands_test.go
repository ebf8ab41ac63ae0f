package advice_test

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// hole stands for a part of a message that is filled in at run time.
const hole = "HOLE"

var (
	formatVerb = regexp.MustCompile(`%(\[\d\])?[sdqv]`)
	// printedCommand matches a command with its flags and arguments. It ends at the first word of prose.
	printedCommand = regexp.MustCompile(`\b(affinityctl|kubectl) ((?:binary |get |describe |rollout |taint |label |annotate )?[a-z]+)` +
		`((?: (?:(?:-n|-o|--mode|--class) [-\w]+|--?[a-zA-Z][-\w=]*|-|[-\w./=]*[A-Z]{3,}[-\w./=]*))*)`)
	// instruction matches the text before a command that the reader is told to run.
	instruction = regexp.MustCompile(`(^|run|see|try|with|use|runs:|run:|:|\|) ?$`)
)

// messageText returns the text of a string literal or concatenation, with a hole for every other operand.
func messageText(node ast.Node) string {
	switch node := node.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(node.Value); err == nil && node.Kind == token.STRING {
			return formatVerb.ReplaceAllString(text, hole)
		}
	case *ast.BinaryExpr:
		if node.Op == token.ADD {
			return messageText(node.X) + messageText(node.Y)
		}
	}
	return hole
}

// printedCommands returns the commands in the messages of the programs, each with a file that has it. The
// examples in the help have their own test.
func printedCommands(t *testing.T) map[string]string {
	found := map[string]string{}
	visit := func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(node ast.Node) bool {
			text := messageText(node)
			if strings.Contains(text, "\n  ") || len(text) > 400 {
				return false // help
			}
			for _, at := range printedCommand.FindAllStringSubmatchIndex(text, -1) {
				if hasArguments := at[7] > at[6]; hasArguments || instruction.MatchString(text[:at[0]]) && (at[0] > 0 || at[1] == len(text)) {
					found[text[at[0]:at[1]]] = path
				}
			}
			return strings.Trim(text, hole) == ""
		})
		return nil
	}
	for _, dir := range []string{"affinityclass", "cmd", "webhook"} {
		if err := filepath.WalkDir(filepath.Join("../../../..", dir), visit); err != nil {
			t.Fatal(err)
		}
	}
	return found
}

// isUsageError reports whether affinityctl has rejected its usage or input.
func isUsageError(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && exit.ExitCode() == 2
}

// checkRuns checks that affinityctl accepts a command. The result may be negative.
func (n *namespace) checkRuns(command string) {
	if out, err := shell(n.t.Context(), admin, n.name, command, ""); len(out) == 0 || isUsageError(err) {
		n.t.Errorf("the command %q does not run: %v", command, err)
	}
}

// The commands of fixes are built from their objects, and TestAdvice_FirstFixWorks runs those.
func TestPrintedCommands_ParseAndRun(t *testing.T) {
	n := newNamespace(t, "printed")
	manifest, chart := filepath.Join(t.TempDir(), "web.yaml"), t.TempDir()
	objects.Must(n.t, os.WriteFile(manifest, []byte("---\n"+deployment("namespace: "+n.name)), 0o600))
	objects.Must(n.t, os.WriteFile(filepath.Join(chart, "Chart.yaml"), []byte("{apiVersion: v2, name: web, version: 1.0.0}"), 0o600))
	objects.Must(n.t, os.Mkdir(filepath.Join(chart, "templates"), 0o700))
	objects.Must(n.t, os.WriteFile(filepath.Join(chart, "templates", "web.yaml"), []byte("---\n"+deployment("")), 0o600))
	classFile := filepath.Join(t.TempDir(), "classes.yaml")
	n.run(admin, "kubectl get affinityclass dc1 -o yaml >"+classFile, "")
	n.run(admin, applyCommand, pod(""))
	named := strings.NewReplacer(
		"--classes FILE", "--classes "+classFile, "-n HOLE", "-n "+n.name, "--class HOLE", "--class dc1", "--chart HOLE", "--chart "+chart, "HOLE/HOLE", "pod/app",
		"NAMESPACE", n.name, "KIND/NAME", "pod/app", "FILE", manifest, "DIR", chart, "CLASS", "dc1")

	commands := printedCommands(t)
	if len(commands) < 20 {
		t.Fatalf("found only the commands %q", commands)
	}
	for _, command := range slices.Sorted(maps.Keys(commands)) {
		var err error
		for _, value := range []string{n.name, "pod/app", "-A"} { // what a remaining hole can stand for
			line := strings.ReplaceAll(named.Replace(command), hole, value)
			if strings.HasPrefix(line, "kubectl ") {
				line = strings.TrimSuffix(line, " -n") + " --help" // only parse it, because it may change anything
			}
			_, err = shell(t.Context(), admin, n.name, line, deployment("namespace: "+n.name))
			if strings.HasPrefix(line, "affinityctl ") && !isUsageError(err) {
				err = nil
			}
			if err == nil {
				break
			}
		}
		if err != nil {
			t.Errorf("%s prints a command that does not run: %v", commands[command], err)
		}
	}
}
