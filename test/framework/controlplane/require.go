package controlplane

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
)

// This file prepares the programs for a plain `go test`, which has no Make target to build them. It builds our own
// programs, so that no test runs a stale one. Kubernetes takes too long for that, so a test that lacks it is skipped.

// builtEnv is set by the Makefile, whose targets build every program that their tests need. Nothing is then built
// here, and a missing program fails a test.
const builtEnv = "AFFINITYCLASS_PROGRAMS_BUILT"

var (
	ownPrograms = []string{"affinity-webhook", "affinityctl"}
	// otherPrograms is what `make control-plane` builds besides the KubernetesPrograms.
	otherPrograms = []string{Kwok, "kwok-stages", "helm", "helm-controller", "chartsource", "forceapply", "pgop"}
)

func isPlainGoTest() bool { return testing.Testing() && os.Getenv(builtEnv) == "" }

// Require skips a test that needs the control plane if a plain `go test` cannot run it.
func Require(t testing.TB) {
	t.Helper()
	if reason := skipReason(); reason != "" {
		t.Skip(reason)
	}
}

// RequireForPackage is like Require for a TestMain, and exits if the tests are skipped. It also checks for the
// extra programs in bin/.
func RequireForPackage(extra ...string) {
	flag.Parse()
	if reason := skipReason(extra...); reason != "" {
		// With a list of packages, go test hides this output, but marks the package because of the second line.
		fmt.Printf("SKIP: %s\ntesting: warning: no tests to run\n", reason)
		os.Exit(0)
	}
}

// skipReason returns why the tests that need a control plane are skipped, or "" if they must run.
func skipReason(extra ...string) string {
	if !isPlainGoTest() {
		return ""
	}
	disableResultCache()
	if testing.Short() {
		return "needs a control plane; run it without -short"
	}

	command := "make control-plane"
	for _, name := range extra {
		command += " bin/" + name
	}
	for _, name := range slices.Concat(KubernetesPrograms(), otherPrograms, extra) {
		if _, err := Binary(name); errors.Is(err, ErrNotBuilt) {
			return fmt.Sprintf("needs bin/%s; first run: %s", name, command)
		}
	}
	return ""
}

// buildOwnPrograms brings our programs in bin/ up to date. It uses the caller's environment, and so reuses the
// packages that go test has compiled.
var buildOwnPrograms = sync.OnceValue(func() error {
	disableResultCache()
	root, err := Root()
	if err != nil {
		return err
	}
	bin := filepath.Join(root, "bin")
	if err := os.MkdirAll(bin, 0o750); err != nil {
		return err
	}

	// Packages are tested in parallel. Without the lock, one could overwrite a program that another is starting.
	lock, err := os.Open(bin)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", bin, err)
	}

	out, err := exec.Command("go", "-C", root, "build", "-buildvcs=false", "-o", "bin/", "./cmd/...").CombinedOutput()
	if err != nil {
		return fmt.Errorf("build the programs in cmd/: %w\n%s", err, out)
	}
	return nil
})

// disableResultCache has the effect of -count=1. go test does not see the files that other programs read, such as the
// server's source or a chart, so it would repeat an earlier "ok" after an edit. It caches no result that lacks the log
// of the files that the test has read.
var disableResultCache = sync.OnceFunc(func() {
	if log := flag.Lookup("test.testlogfile"); log != nil && log.Value.String() != "" {
		_ = os.Remove(log.Value.String()) // in a TestMain, the log does not exist yet
		_ = log.Value.Set("")             // setting a string cannot fail
	}
})
