// Package clitest runs affinityctl in tests, and holds the fixtures that several test packages
// share.
package clitest

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"log"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// Update is the -update flag, which rewrites golden files.
var Update = flag.Bool("update", false, "rewrite the golden files")

// Invoke runs affinityctl in the test process.
func Invoke(t testing.TB, stdin string, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := root.New()
	if selected, _, err := cmd.Find(args); err == nil {
		applyAssumedFlags(t, selected.Flags())
	}
	cmd.SetArgs(args)
	cmd.SetIn(strings.NewReader(stdin))
	cmd.SetOut(&out)
	cmd.SetErr(&errs)
	code = root.Execute(context.Background(), cmd, &errs)
	return code, out.String(), errs.String()
}

// Golden compares got with a file in testdata/golden.
func Golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", "golden", name)
	if *Update {
		if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s\n%s", file, diff)
	}
}

// WriteFile writes text to a temporary file and returns its path.
func WriteFile(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "input.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// Serve starts a stand-in API server with the objects in a file. It replaces $NOW with the current
// time.
func Serve(t *testing.T, file string) *apiserver.Server {
	t.Helper()
	return apiserver.New(t, ReadSnapshot(t, file))
}

// ReadSnapshot returns the text of a file, with $NOW replaced by the current time.
func ReadSnapshot(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(string(text), "$NOW", time.Now().Format(time.RFC3339))
}

// Main runs the tests of a package with cmd/affinityctl as the working directory. Every package then uses the
// same relative paths to testdata, so golden files can contain those paths. Call it from TestMain.
func Main(m *testing.M) {
	if err := chdirToCommand(); err != nil {
		log.Fatal(err)
	}
	cache, err := os.MkdirTemp("", "affinityctl")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(cache)
	os.Setenv("KUBECACHEDIR", cache)       // keep out of the user's discovery cache
	slog.SetLogLoggerLevel(slog.LevelWarn) // Helm logs every symbolic link that it follows
	m.Run()
}

func chdirToCommand() error {
	dir, err := os.Getwd()
	if err != nil {
		return err
	}
	for filepath.Base(dir) != "affinityctl" {
		parent := filepath.Dir(dir)
		if parent == dir { // the root of the file system
			return errors.New("the test does not run below cmd/affinityctl")
		}
		dir = parent
	}
	return os.Chdir(dir)
}
