package ui

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// commandJSON returns the JSON output of affinityctl, whatever its exit status.
func commandJSON(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	program, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, append(args, "-o", "json")...)
	cmd.Stdin = strings.NewReader(stdin)
	var said bytes.Buffer
	cmd.Stderr = &said
	out, err := cmd.Output()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) || len(out) == 0 {
		t.Fatalf("%v: %v: %s", args, err, said.String())
	}
	return string(out)
}

func TestViews_JSONMatchesCommands(t *testing.T) {
	dump := fixtureFile(t)
	assertSameJSON(t, startUI(t, "--snapshot", dump), "--snapshot", dump)
}

// assertSameJSON checks that each view returns the same JSON as its command, run on the source that
// the flags in from select.
func assertSameJSON(t *testing.T, at string, from ...string) {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	client := &http.Client{Jar: jar}
	base, _, _ := strings.Cut(at, "/?")
	get := func(url string) (int, string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("Accept", "application/json")
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatal(err)
		}
		return response.StatusCode, string(text)
	}
	get(at) // sets the cookie
	commands := map[string][]string{
		"/nodes": {"nodes", "--requests"},
		"/nodes?class=frankfurt&taint=dedicated&selector=disk=ssd&sort=cpu": {"nodes", "--requests", "--class", "frankfurt", "--taint", "dedicated", "-l", "disk=ssd", "--sort-by", "cpu"},
		"/nodes/fra1-a":                                     {"nodes", "fra1-a"},
		"/applications":                                     {"workloads"},
		"/applications?verdict=Denied":                      {"workloads", "--verdict", "Denied"},
		"/applications/tenant-globex/mail":                  {"workloads", "mail", "-n", "tenant-globex"},
		"/applications/tenant-acme/deployment.apps/reports": {"why", "deployment.apps/reports", "-n", "tenant-acme"},
		"/classes":                     {"classes"},
		"/applications/analytics/-":    {"workloads", "-", "-n", "analytics"},
		"/classes?namespace=analytics": {"classes", "-n", "analytics"},
		"/classes/fast-disk":           {"classes", "fast-disk"},
		"/tenants":                     {"tenants"},
		"/denials":                     {"denials"},
		"/drain?node=fra1-b":           {"drain", "fra1-b"},
		"/drain?class=frankfurt&rolling=yes&parallel=2&whole-node=yes&placeholder-namespace=sandbox": {"maintain", "--class", "frankfurt", "--rolling", "--parallel", "2", "--whole-node", "-n", "sandbox"},
		"/drain?node=fra1-b,fra1-c":                                    {"maintain", "fra1-b", "fra1-c"},
		"/preview?object=pod/mail-5d8f-0&namespace=tenant-globex":      {"preview", "pod/mail-5d8f-0", "-n", "tenant-globex", "--explain"},
		"/preview?manifest=" + url.QueryEscape(previewManifest):        {"preview", "--explain", "-f", "-"},
		"/impact?delete=yes&manifest=" + url.QueryEscape(deletedClass): {"impact", "--delete", "-f", "-"},
	}
	if from[0] == "--snapshot" { // on a cluster, only the command sends a dry run
		commands["/"], commands["/namespaces?namespace=analytics"] = []string{"status"}, []string{"status", "-n", "analytics"}
	}
	for path, args := range commands {
		stdin := map[string]string{"preview": previewManifest, "impact": deletedClass}[args[0]]
		flag := from[0]
		if flag == "--snapshot" && slices.Contains([]string{"classes", "tenants", "denials"}, args[0]) {
			flag = "-f"
		}
		want := commandJSON(t, stdin, append(args, flag, from[1])...)
		harness.Eventually(t, func() error { // the UI's watch may lag
			if status, got := get(base + path); got != want || status != http.StatusOK {
				return fmt.Errorf("%s: %d: not what affinityctl %v says:\n%s", path, status, args, cmp.Diff(want, got))
			}
			return nil
		})
	}
}

// deletedClass is the class that the impact view deletes.
const deletedClass = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: amsterdam}}\n"
