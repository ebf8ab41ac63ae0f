package ui

import (
	"bytes"
	"strings"
	"testing"
)

func TestErrorLogger_EscapesAndTruncates(t *testing.T) {
	var log bytes.Buffer
	newErrorLogger(&log)("read namespace a\nerror: \x1b[2J" + strings.Repeat("a", 60<<10))
	if said := log.String(); strings.Count(said, "\n") != 1 || strings.Contains(said, "\x1b") || len(said) > 2<<10 {
		t.Errorf("%d bytes: %.60q", len(said), said)
	}
}
