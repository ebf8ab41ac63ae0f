package docs_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// saidOf are the files of affinityctl whose sentences are in the table of messages.
var saidOf = []string{
	"cmd/affinityctl/adopt_text.go", "cmd/affinityctl/why_below.go", "cmd/affinityctl/audit_text.go", "cmd/affinityctl/impact_text.go",
	"webhook/audit/end.go", "webhook/audit/workloads.go", "webhook/audit/outdated.go", "webhook/audit/impact.go", "webhook/audit/words.go",
}

// hole is what a sentence is filled with: a verb of fmt, or in the table an ellipsis.
var hole = regexp.MustCompile(`%[-+#0-9.*]*[a-zA-Z]|…|"`)

// sentence is the longest part of a text that is always the same; empty for what is none.
func sentence(text string) string {
	longest := ""
	for _, part := range hole.Split(text, -1) {
		if part = strings.Trim(part, " :;,.()\n"); len(part) > len(longest) {
			longest = part
		}
	}
	if strings.Count(longest, " ") < 3 || strings.HasSuffix(longest, "is not what was asked for") {
		return ""
	}
	return longest
}

// sentences are those in the source of a file, but for what helps a verb.
func sentences(t *testing.T, file string) (all []string) {
	t.Helper()
	parsed, err := parser.ParseFile(token.NewFileSet(), file, read(t, file), parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.Inspect(parsed, func(n ast.Node) bool {
		if _, command := n.(*ast.CompositeLit); command {
			return false
		}
		literal, ok := n.(*ast.BasicLit)
		if !ok || literal.Kind != token.STRING {
			return true
		}
		if text, err := strconv.Unquote(literal.Value); err == nil && sentence(text) != "" && !strings.Contains(text, "\n  ") {
			all = append(all, sentence(text))
		}
		return true
	})
	return all
}

// What affinityctl says of a namespace that is governed, or is to be, is in the table with what
// to do.
func TestWhatAffinityctlSaysIsExplained(t *testing.T) {
	_, section, found := strings.Cut(read(t, "docs/messages.md"), "## What affinityctl says")
	section, _, _ = strings.Cut(section, "\n## What the API server")
	if !found {
		t.Fatal("docs/messages.md has no such section")
	}
	for _, file := range saidOf {
		for _, one := range sentences(t, file) {
			if !strings.Contains(section, one) {
				t.Errorf("%s: docs/messages.md does not explain %q", file, one)
			}
		}
	}
}
