package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// dynamicProgram needs the C library even without cgo.
const dynamicProgram = `package main

//go:cgo_import_dynamic _ _ "libc.so.6"

func main() {}
`

func TestBuild_RejectsDynamicallyLinkedServer(t *testing.T) {
	r := &release{source: t.TempDir(), work: t.TempDir()}
	if err := writeSampleProject(t.Context(), r.source); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(r.source, "cmd", server, "main.go"), []byte(dynamicProgram), 0o600); err != nil {
		t.Fatal(err)
	}
	const want = server + " is dynamically linked"
	if err := r.build(t.Context(), []string{here}); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
