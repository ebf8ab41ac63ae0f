package clitest

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

// InvokeOnTerminal runs affinityctl with a stand-in for a terminal as its standard output.
func InvokeOnTerminal(t testing.TB, columns int, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := root.New()
	if selected, _, err := cmd.Find(args); err == nil {
		applyAssumedFlags(t, selected.Flags())
	}
	cmd.SetArgs(args)
	cmd.SetIn(strings.NewReader(""))
	cmd.SetOut(&output.Terminal{Writer: &out, Columns: columns})
	cmd.SetErr(&errs)
	code = root.Execute(t.Context(), cmd, &errs)
	return code, out.String(), errs.String()
}

var colorPattern = regexp.MustCompile("\x1b\\[[0-9]+m")

// WithoutColor removes the colours from terminal output.
func WithoutColor(text string) string { return colorPattern.ReplaceAllString(text, "") }
