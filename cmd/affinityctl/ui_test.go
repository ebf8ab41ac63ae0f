package main

import (
	"bytes"
	"context"
	"io"
	"path/filepath"
	"strings"
	"testing"
)

func TestThePageDoesNotOpenOnFilesThatCannotBeRead(t *testing.T) {
	for file, want := range map[string]string{
		filepath.Join(t.TempDir(), "nope.yaml"):                                          "no such file",
		write(t, "apiVersion: v1\nkind: Node\nmetadata: {name: a}\nspec: {taints: 7}\n"): "spec.taints",
		write(t, "apiVersion: v1\nkind: Node\nmetadata: {name: a}\n"):                    "",
	} {
		var out, errs bytes.Buffer
		root := newRoot()
		root.SetArgs([]string{"ui", "--snapshot", file})
		ended, end := context.WithCancel(t.Context())
		defer end()
		root.SetOut(io.MultiWriter(&out, interrupter(end))) // a page that opens ends at once
		root.SetErr(&errs)
		code := run(ended, root, &errs)
		if opened := strings.Contains(out.String(), "http://"); opened != (want == "") || opened != (code == 0) || !strings.Contains(errs.String(), want) {
			t.Errorf("exit code %d: %s%s, want %q", code, &out, &errs, want)
		}
	}
}

// interrupter is called when something is written.
type interrupter func()

func (i interrupter) Write(text []byte) (int, error) { i(); return len(text), nil }
