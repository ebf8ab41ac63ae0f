package ui_test

import (
	"bytes"
	"context"
	"errors"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

func TestUI_UnreadableSnapshot(t *testing.T) {
	for file, want := range map[string]string{
		filepath.Join(t.TempDir(), "nope.yaml"):                                                      "no such file",
		clitest.WriteFile(t, "apiVersion: v1\nkind: Node\nmetadata: {name: a}\nspec: {taints: 7}\n"): "spec.taints",
		clitest.WriteFile(t, "apiVersion: v1\nkind: Node\nmetadata: {name: a}\n"):                    "",
	} {
		var out, errs bytes.Buffer
		cmd := root.New()
		cmd.SetArgs([]string{"ui", "--snapshot", file})
		ended, end := context.WithCancel(t.Context())
		defer end()
		cmd.SetOut(io.MultiWriter(&out, interrupter(end))) // stop as soon as the UI has started
		cmd.SetErr(&errs)
		code := root.Execute(ended, cmd, &errs)
		if started := strings.Contains(out.String(), "http://"); started != (want == "") || started != (code == 0) || !strings.Contains(errs.String(), want) {
			t.Errorf("exit code %d: %s%s, want %q", code, &out, &errs, want)
		}
	}
}

// interrupter is a writer that calls itself on every write.
type interrupter func()

func (i interrupter) Write(text []byte) (int, error) { i(); return len(text), nil }

// startUI runs the ui command until the test ends. It returns the URL and the file that receives
// standard error.
func startUI(t *testing.T, args ...string) (at, terminal string) {
	t.Helper()
	errs, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	if err != nil {
		t.Fatal(err)
	}
	cmd, ended := root.New(), make(chan struct{})
	printed, out := io.Pipe()
	cmd.SetArgs(append([]string{"ui"}, args...))
	cmd.SetOut(out)
	cmd.SetErr(errs)
	go func() { root.Execute(t.Context(), cmd, errs); _ = errors.Join(out.Close(), errs.Close()); close(ended) }()
	t.Cleanup(func() { <-ended })
	text := make([]byte, 1024)
	n, _ := printed.Read(text) // empty if the UI did not start
	return regexp.MustCompile(`http://\S+`).FindString(string(text[:n])), errs.Name()
}

// fetchPage requests a URL as a browser would, and returns the status and body.
func fetchPage(t *testing.T, at string) (int, string) {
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

func TestUI_ReportsStartupAndClusterErrors(t *testing.T) {
	expired, away := clitest.Serve(t, clitest.ShopSnapshot), clitest.Serve(t, clitest.ShopSnapshot)
	expired.Refuse(func(string) *apierrors.StatusError { return apierrors.NewUnauthorized("the token has expired") })
	away.Close()
	for _, tt := range []struct {
		args  []string
		opens bool
		want  string
	}{
		{[]string{"--snapshot", clitest.ShopSnapshot, "--port", expired.URL[strings.LastIndex(expired.URL, ":")+1:]}, false, "is in use: choose another"},
		{[]string{"--kubeconfig", os.DevNull}, false, "no kubeconfig"},
		{[]string{"--kubeconfig", away.Kubeconfig(t, "")}, true, "connection refused"},
		{[]string{"--kubeconfig", expired.Kubeconfig(t, "")}, true, "provide credentials"},
	} {
		at, terminal := startUI(t, append(tt.args, "--cache-dir", t.TempDir())...)
		if status, text := fetchPage(t, at); tt.opens != (at != "") || tt.opens && (status != http.StatusBadGateway || !strings.Contains(text, tt.want)) {
			t.Errorf("%q at %q: %d: %s", tt.want, at, status, text)
		}
		if said, err := os.ReadFile(terminal); err != nil || !strings.Contains(string(said), tt.want) {
			t.Errorf("the terminal lacks %q: %v: %s", tt.want, err, said)
		}
	}
}

func TestUI_RejectsHugeQuery(t *testing.T) {
	at, _ := startUI(t, "--snapshot", clitest.ShopSnapshot)
	if status, _ := fetchPage(t, at+"&a="+strings.Repeat("a", 10<<20)); status != http.StatusRequestHeaderFieldsTooLarge && status != 0 { // 0 if the connection was closed
		t.Errorf("status %d", status)
	}
	if status, text := fetchPage(t, at); status != http.StatusOK {
		t.Errorf("afterwards %d: %s", status, text)
	}
}

// Tokens cannot be verified with a snapshot, and are not sent to a server without TLS.
func TestUI_BehindProxyNeedsTLSServer(t *testing.T) {
	for args, want := range map[string]string{
		"--server=https://127.0.0.1:1":                                    "The web UI is listening on",
		"--server=https://127.0.0.1:1 --snapshot=" + clitest.ShopSnapshot: "cannot be used with --snapshot",
		"--server=http://127.0.0.1:1":                                     "https://",
	} {
		var said bytes.Buffer
		cmd := root.New()
		cmd.SetArgs(strings.Fields("ui --behind-proxy " + args))
		ended, end := context.WithCancel(t.Context())
		defer end()
		cmd.SetOut(io.MultiWriter(&said, interrupter(end)))
		cmd.SetErr(&said)
		if code := root.Execute(ended, cmd, &said); !strings.Contains(said.String(), want) {
			t.Errorf("%s: exit code %d: %s", args, code, &said)
		}
	}
}

func TestUI_ShowsCommandWarnings(t *testing.T) {
	at, _ := startUI(t, "--snapshot", clitest.ShopSnapshot)
	misspelt := url.QueryEscape("{apiVersion: v1, kind: Pod, metadata: {name: p}, spec: {nodeselector: {a: b}, containers: [{name: a}]}}")
	if status, text := fetchPage(t, strings.Replace(at, "/?", "/preview?manifest="+misspelt+"&", 1)); status != http.StatusOK || !strings.Contains(text, "did you mean &#34;nodeSelector") {
		t.Errorf("%d: %s", status, text)
	}
}

func TestUI_UsesServerFlags(t *testing.T) {
	dump := clitest.WriteFile(t, `{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop, annotations: {affinity.cozystack.io/binary: '{"a":-7}'}}}`)
	at, _ := startUI(t, "--snapshot", dump, "--refuse-weights")
	if status, text := fetchPage(t, strings.Replace(at, "/?", "/applications?", 1)); status != http.StatusOK || !strings.Contains(text, "chip denied") {
		t.Errorf("%d: %s", status, text)
	}
}

// fetchView returns a page of the UI that startUI has started at a URL.
func fetchView(t *testing.T, at, path string) string {
	t.Helper()
	base, token, _ := strings.Cut(at, "/?")
	path, query, _ := strings.Cut(path, "?")
	code, page := fetchPage(t, base+path+"?"+token+"&"+query)
	if code != http.StatusOK {
		t.Fatalf("%s?%s: status %d: %s", path, query, code, page)
	}
	return page
}

func TestUI_FindingLinksToWorkload(t *testing.T) {
	// The workloads of the first snapshot have a HelmRelease, and that of the second has none.
	for _, snapshot := range []string{clitest.ShopSnapshot, "internal/cases/testdata/why/stuck-rollout-blames-old-class/cluster.yaml"} {
		at, _ := startUI(t, "--snapshot", snapshot)
		links := regexp.MustCompile(`Show <a href="([^"]+)">(\w+) `).FindAllStringSubmatch(fetchView(t, at, "/"), -1)
		if len(links) == 0 {
			t.Errorf("%s: no finding has a link", snapshot)
		}
		for _, link := range links {
			root, view, _ := strings.Cut(strings.TrimPrefix(html.UnescapeString(link[1]), "/"), "/")
			if !strings.Contains(at, "/"+root+"/?") {
				t.Errorf("%s is not under the path of %s", link[1], at)
			}
			if page := fetchView(t, at, "/"+view); !strings.Contains(page, "<h1>"+link[2]) {
				t.Errorf("%s is not the page of a %s: %s", link[1], link[2], page)
			}
		}
	}
}

func TestUI_ShowsPreferredDefault(t *testing.T) {
	at, _ := startUI(t, "--snapshot", "internal/cases/testdata/why/preferred-default/snap.yaml")
	for path, want := range map[string]string{
		"/applications":                     "general</a> (preferred)",
		"/applications/shop/statefulset/db": "1 Pod, 1 outside the class",
		"/classes":                          "preferred: as a default by 2 Pods",
		"/classes/general":                  "Preferred:</dt> <dd>as a default by 2 Pods",
	} {
		if page := fetchView(t, at, path); !strings.Contains(page, want) {
			t.Errorf("%s lacks %q: %s", path, want, page)
		}
	}
	if page := fetchView(t, at, "/classes/general"); strings.Count(page, "/statefulset.apps/db") != 1 {
		t.Errorf("want one row for a workload of which only some Pods require the class: %s", page)
	}
}
