package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/test/harness"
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

// opened runs the page until the test ends, and gives its address and the file of what it tells
// the terminal.
func opened(t *testing.T, args ...string) (at, terminal string) {
	t.Helper()
	errs, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	root, ended := newRoot(), make(chan struct{})
	printed, out := io.Pipe()
	root.SetArgs(append([]string{"ui"}, args...))
	root.SetOut(out)
	root.SetErr(errs)
	go func() { run(t.Context(), root, errs); _ = errors.Join(out.Close(), errs.Close()); close(ended) }()
	t.Cleanup(func() { <-ended })
	text := make([]byte, 1024)
	n, _ := printed.Read(text) // nothing where it does not open
	return regexp.MustCompile(`http://\S+`).FindString(string(text[:n])), errs.Name()
}

// looked is what a browser is answered.
func looked(t *testing.T, at string) (int, string) {
	t.Helper()
	jar, _ := cookiejar.New(nil)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, at, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept", "text/html")
	response, err := (&http.Client{Jar: jar}).Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(text)
}

func TestWhatKeepsThePageFromShowingIsSaidInASentence(t *testing.T) {
	expired, away := served(t, shop), served(t, shop)
	expired.Refuse(func(string) *apierrors.StatusError { return apierrors.NewUnauthorized("the token has expired") })
	away.Close()
	for _, tt := range []struct {
		args  []string
		opens bool
		want  string
	}{
		{[]string{"--snapshot", shop, "--port", expired.URL[strings.LastIndex(expired.URL, ":")+1:]}, false, "is in use: name another"},
		{[]string{"--kubeconfig", os.DevNull}, false, "no kubeconfig"},
		{[]string{"--kubeconfig", away.Kubeconfig(t, "")}, true, "connection refused"},
		{[]string{"--kubeconfig", expired.Kubeconfig(t, "")}, true, "provide credentials"},
	} {
		at, terminal := opened(t, append(tt.args, "--cache-dir", t.TempDir())...)
		if status, text := looked(t, at); tt.opens != (at != "") || tt.opens && (status != http.StatusBadGateway || !strings.Contains(text, tt.want)) {
			t.Errorf("%q at %q: %d: %s", tt.want, at, status, text)
		}
		if said, err := os.ReadFile(terminal); err != nil || !strings.Contains(string(said), tt.want) {
			t.Errorf("the terminal lacks %q: %v: %s", tt.want, err, said)
		}
	}
}

func TestAQueryOfTenMegabytesIsRefused(t *testing.T) {
	at, _ := opened(t, "--snapshot", shop)
	if status, _ := looked(t, at+"&a="+strings.Repeat("a", 10<<20)); status != http.StatusRequestHeaderFieldsTooLarge && status != 0 { // or cut off
		t.Errorf("status %d", status)
	}
	if status, text := looked(t, at); status != http.StatusOK {
		t.Errorf("afterwards %d: %s", status, text)
	}
}

func TestTheProgramAloneSaysThatAClusterIsAway(t *testing.T) {
	if server := os.Getenv("AFFINITYCLASS_TEST_SERVER"); server != "" { // the process below
		os.Args = []string{"affinityctl", "lineage", "pod/a", "--kubeconfig", os.DevNull, "--server", server}
		main()
	}
	away := served(t, shop)
	away.Close()
	program := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	program.Env = append(os.Environ(), "AFFINITYCLASS_TEST_SERVER="+away.URL, "HOME="+t.TempDir())
	if said, _ := program.CombinedOutput(); !bytes.HasPrefix(said, []byte("error: ")) {
		t.Errorf("%s", said)
	}
}

// Of a dump no API server is asked, and to one without TLS no token is sent.
func TestBehindAProxyNothingIsShownForWhichNoTokenIsLookedAt(t *testing.T) {
	for args, want := range map[string]string{
		"--server=https://127.0.0.1:1":                    "The page answers on",
		"--server=https://127.0.0.1:1 --snapshot=" + shop: "whoever names any token",
		"--server=http://127.0.0.1:1":                     "https://",
	} {
		var said bytes.Buffer
		root := newRoot()
		root.SetArgs(strings.Fields("ui --behind-proxy " + args))
		ended, end := context.WithCancel(t.Context())
		defer end()
		root.SetOut(io.MultiWriter(&said, interrupter(end)))
		root.SetErr(&said)
		if code := run(ended, root, &said); !strings.Contains(said.String(), want) {
			t.Errorf("%s: exit code %d: %s", args, code, &said)
		}
	}
}

func TestAVerbThatHeedsNoContextCanBeInterrupted(t *testing.T) {
	if os.Getenv("AFFINITYCLASS_TEST_READS") != "" { // the process below
		os.Args = []string{"affinityctl", "check", "-f", "-"}
		main()
	}
	program := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	program.Env = append(os.Environ(), "AFFINITYCLASS_TEST_READS=yes")
	in, err := program.StdinPipe()
	if err == nil {
		err = program.Start()
	}
	if err == nil {
		_, err = in.Write(make([]byte, 1<<20)) // more than a pipe holds: it reads by now
	}
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = program.Wait() }()
	harness.Holds(t, "it has ended", func() bool { return program.Process.Signal(os.Interrupt) != nil })
}

func TestThePageWarnsOfWhatAVerbWarnsOf(t *testing.T) {
	at, _ := opened(t, "--snapshot", shop)
	misspelt := url.QueryEscape("{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {nodeselector: {a: b}, containers: [{name: a}]}}")
	if status, text := looked(t, strings.Replace(at, "/?", "/preview?manifest="+misspelt+"&", 1)); status != http.StatusOK || !strings.Contains(text, "did you mean &#34;nodeSelector") {
		t.Errorf("%d: %s", status, text)
	}
}

func TestThePageRefusesWhatTheServerIsToldToRefuse(t *testing.T) {
	dump := write(t, `{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop, annotations: {affinity.cozystack.io/binary: '{"a":-7}'}}}`)
	at, _ := opened(t, "--snapshot", dump, "--refuse-weights")
	if status, text := looked(t, strings.Replace(at, "/?", "/applications?", 1)); status != http.StatusOK || !strings.Contains(text, "chip denied") {
		t.Errorf("%d: %s", status, text)
	}
}
