// Package ui tests the web UI of affinityctl in a real browser, which can reach only loopback
// addresses. The tests check each view's content against the cluster in fixture_test.go, and its
// accessibility with axe-core.
package ui

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// browser is shared by all tests. Each test opens its own tab.
var browser context.Context

func TestMain(m *testing.M) {
	controlplane.RequireForPackage("chromium")
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func run(m *testing.M) (int, error) {
	program, err := controlplane.Binary("chromium")
	if err != nil {
		return 1, fmt.Errorf("%w: make bin/chromium", err)
	}
	profile, err := os.MkdirTemp("", "affinityclass-browser-")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(profile)
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.UserDataDir(profile), chromedp.DisableGPU,
		chromedp.Flag("disable-component-update", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"),
		chromedp.StartTimeout(2*time.Minute))
	if os.Getuid() == 0 {
		options = append(options, chromedp.NoSandbox) // the sandbox does not work as root
	}
	allocated, stop := chromedp.NewExecAllocator(context.Background(), options...)
	defer stop()
	first, end := chromedp.NewContext(allocated)
	defer end()
	if err := chromedp.Do(first); err != nil {
		return 1, fmt.Errorf("start Chromium: %w", err)
	}
	browser = first
	return m.Run(), nil
}

var address = regexp.MustCompile(`http://\S+`)

// startUI runs affinityctl ui and returns the URL that it prints.
func startUI(t testing.TB, args ...string) string {
	t.Helper()
	at, _ := startUIProcess(t, args...)
	return at
}

func startUIProcess(t testing.TB, args ...string) (at string, pid int) {
	t.Helper()
	program, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, append([]string{"ui"}, args...)...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var said strings.Builder
	cmd.Stderr = &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		if err := cmd.Wait(); err != nil {
			t.Errorf("affinityctl ui ended with %v", err)
		}
		t.Log(said.String())
	})
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if found := address.FindString(lines.Text()); found != "" {
			return found, cmd.Process.Pid
		}
	}
	t.Fatalf("no address was printed: %s", said.String())
	return "", 0
}
