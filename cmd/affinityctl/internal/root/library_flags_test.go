package root_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

// Several commands, the server and other programs print the messages of the libraries, so a flag on its own may
// not exist where it is read. A message may name a flag only as a part of a command line.

var (
	flagName    = regexp.MustCompile("(?:^|[ (\"'`])(--[a-z][a-z-]*|-[a-zA-Z])\\b")
	programName = regexp.MustCompile(`affinityctl|kubectl|helm |affinity webhook's`)
)

// commandBuilders has the start of the command line for each function that takes the rest as its arguments.
var commandBuilders = map[string]string{"WithAffinityctl": "affinityctl ", "WithDryRun": "kubectl ", "Kubectl": "kubectl ", "patchCommand": "kubectl "}

// kubectlFragments are appended to a kubectl command.
var kubectlFragments = map[string]bool{" --dry-run=client -o yaml": true, " -n": true}

// flagDefinitions is the one library file that defines flags, so its help may refer to them.
const flagDefinitions = "affinityclass/state/flags.go"

func TestLibraries_NameAFlagOnlyWithItsCommand(t *testing.T) {
	t.Parallel()
	count := 0
	for _, library := range []string{"affinityclass", "lineage", "webhook"} {
		err := filepath.WalkDir(filepath.Join("../..", library), func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") || strings.HasSuffix(path, flagDefinitions) {
				return err
			}
			for _, text := range stringsIn(t, path) {
				count++
				if flag := findStrayFlag(text); flag != "" {
					t.Errorf("%s: %q names %s without a command that has this flag", path, text, flag)
				}
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if count == 0 {
		t.Fatal("found no strings in the libraries")
	}
}

func TestFindStrayFlag_NeedsACommandWithThatFlag(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"if its images run there, add --fail-on -unknown":   "--fail-on",
		"subdirectories, which are read only with -R":       "-R",
		"run affinityctl why -f FILE --fail-on none":        "--fail-on",
		"run affinityctl impact -f FILE --fail-on none":     "",
		"kubectl get pod -o yaml | affinityctl impact -f -": "",
		"a well-known node-b":                               "",
	} {
		if got := findStrayFlag(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// findStrayFlag returns the first flag that follows no program, or that follows an affinityctl command which lacks it.
func findStrayFlag(text string) string {
	if kubectlFragments[text] {
		return ""
	}

	for _, match := range flagName.FindAllStringSubmatchIndex(text, -1) {
		before, flag := text[:match[2]], text[match[2]:match[3]]
		programs := programName.FindAllStringIndex(before, -1)
		if programs == nil {
			return flag
		}
		commandLine := strings.Fields(before[programs[len(programs)-1][0]:])
		if commandLine[0] == "affinityctl" && !hasFlag(commandLine[1:], flag) {
			return flag
		}
	}
	return ""
}

func hasFlag(args []string, flag string) bool {
	cmd, _, err := root.New().Find(args)
	if err != nil {
		return false
	}
	if name, isLong := strings.CutPrefix(flag, "--"); isLong {
		return cmd.Flag(name) != nil
	}
	return cmd.Flags().ShorthandLookup(flag[1:]) != nil
}

// stringsIn returns the string literals of a Go file. An argument of a command builder follows the name of its program.
func stringsIn(t *testing.T, path string) (texts []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}

	prefixes := map[ast.Node]string{}
	for node := range ast.Preorder(file) {
		if call, isCall := node.(*ast.CallExpr); isCall {
			function := types.ExprString(call.Fun)
			for _, argument := range call.Args {
				prefixes[argument] = commandBuilders[function[strings.LastIndex(function, ".")+1:]]
			}
		}
		if literal, isLiteral := node.(*ast.BasicLit); isLiteral && literal.Kind == token.STRING {
			text, err := strconv.Unquote(literal.Value)
			if err != nil {
				t.Fatal(err)
			}
			texts = append(texts, prefixes[literal]+text)
		}
	}
	return texts
}
