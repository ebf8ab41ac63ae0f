package root_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

// forEachClusterCommand runs a subtest with the arguments of each command that can read a cluster.
func forEachClusterCommand(t *testing.T, test func(t *testing.T, args []string)) {
	others := map[string]string{"check": "--live -f " + clitest.WebManifest}
	for _, cmd := range leafCommands(root.New()) {
		if name := commandName(cmd); cmdutil.FlagsOf(cmd) != nil {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t, strings.Fields(name+" "+commandLines[name].args+" "+others[name]))
			})
		}
	}
}

// silentServer starts a server that never answers. It returns the flags that connect to it, and a
// channel that reports its first request.
func silentServer(t *testing.T) (flags []string, requested <-chan struct{}) {
	requests := make(chan struct{}, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		select {
		case requests <- struct{}{}:
		default:
		}
		<-r.Context().Done()
	}))
	t.Cleanup(server.Close)
	return []string{"--kubeconfig", os.DevNull, "--server", server.URL}, requests
}

func TestRequestTimeout_StopsEveryCommand(t *testing.T) {
	t.Parallel()
	forEachClusterCommand(t, func(t *testing.T, args []string) {
		connect, _ := silentServer(t)
		code, _, errs := clitest.Invoke(t, "", slices.Concat(args, connect, []string{"--request-timeout=100ms"})...)
		if code != exit.CodeUnavailable || !strings.Contains(errs, "did not answer in time") {
			t.Errorf("exit code %d: %s", code, errs)
		}
	})
}

func TestSignal_StopsEveryCommand(t *testing.T) {
	t.Parallel()
	forEachClusterCommand(t, func(t *testing.T, args []string) {
		self, err := os.Executable()
		if err != nil {
			t.Fatal(err)
		}
		connect, requested := silentServer(t)
		program := exec.CommandContext(t.Context(), self, slices.Concat(args, connect, []string{"--request-timeout=1h"})...)
		program.Env = append(os.Environ(), asProgram+"=1")
		if err := program.Start(); err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() { ended <- program.Wait() }()
		select {
		case err := <-ended:
			t.Fatalf("the command ended without a request: %v", err)
		case <-requested:
		}
		if err := program.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		if err := <-ended; program.ProcessState.ExitCode() != 128+int(syscall.SIGTERM) {
			t.Errorf("the command ended with %v", err)
		}
	})
}

func TestWithoutCRDs_EveryCommandReportsNotInstalled(t *testing.T) {
	t.Parallel()
	forEachClusterCommand(t, func(t *testing.T, args []string) {
		cluster := clitest.Serve(t, clitest.ShopSnapshot)
		cluster.Unserve("affinityclasses", "affinityexemptions", "namespaceaffinities")
		if args[0] == "ui" {
			args = append(args, "--port=-1") // makes it exit
		}
		_, out, errs := clitest.Invoke(t, "", append(args, "--kubeconfig", cluster.Kubeconfig(t, ""))...)
		if !strings.Contains(out+errs, "not installed") {
			t.Errorf("%s%s", out, errs)
		}
	})
}

func TestCompletion_GivesUpOnSilentServer(t *testing.T) {
	t.Parallel()
	for command, word := range map[string]string{"classes": "", "why": "pod/"} {
		t.Run(command, func(t *testing.T) {
			t.Parallel()
			self, err := os.Executable()
			if err != nil {
				t.Fatal(err)
			}
			connect, _ := silentServer(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			program := exec.CommandContext(ctx, self, slices.Concat([]string{"__complete", command, "--request-timeout=1h"}, connect, []string{word})...)
			program.Env = append(os.Environ(), asProgram+"=1")
			if out, err := program.Output(); err != nil || string(out) != noFileCompletion+"\n" {
				t.Errorf("got %q, %v", out, err)
			}
		})
	}
}

func TestLogin_AcceptsWhatKubectlAccepts(t *testing.T) {
	t.Parallel()
	token := "e30." + base64.RawURLEncoding.EncodeToString([]byte(`{"exp":4102444800}`)) + ".c2ln" // expires in 2100
	const execVersion = "client.authentication.k8s.io/v1beta1"
	slowLogin := fmt.Sprintf(`sleep 4; echo '{"apiVersion":%q,"kind":"ExecCredential","status":{"token":%q}}'`, execVersion, token)
	for name, user := range map[string]string{
		"a login that outlasts the request timeout": fmt.Sprintf(`{exec: {apiVersion: %s, command: sh, args: [-c, %q]}}`, execVersion, slowLogin),
		"the oidc auth provider":                    fmt.Sprintf(`{auth-provider: {name: oidc, config: {id-token: %s, client-id: cli, idp-issuer-url: "SERVER"}}}`, token),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := clitest.Serve(t, clitest.ShopSnapshot)
			cluster.Before(func(r *http.Request) {
				if r.Header.Get("Authorization") != "Bearer "+token {
					t.Errorf("the request for %s lacks the token", r.URL.Path)
				}
			})
			server := httptest.NewTLSServer(cluster) // client-go sends credentials only over TLS
			t.Cleanup(server.Close)
			kubeconfig := `{apiVersion: v1, kind: Config, current-context: test, contexts: [{name: test, context: {cluster: test, user: test}}],
  clusters: [{name: test, cluster: {server: "SERVER", insecure-skip-tls-verify: true}}], users: [{name: test, user: ` + user + `}]}`
			file := clitest.WriteFile(t, "---\n"+strings.ReplaceAll(kubeconfig, "SERVER", server.URL))
			code, out, errs := clitest.Invoke(t, "", "nodes", "--kubeconfig", file, "--request-timeout=3s")
			if code != 0 || !strings.Contains(out, "node-a") {
				t.Errorf("exit code %d: %s%s", code, out, errs)
			}
		})
	}
}
