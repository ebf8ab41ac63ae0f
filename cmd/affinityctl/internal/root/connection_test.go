package root_test

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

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

func TestRequestTimeout_EndsEveryCommand(t *testing.T) {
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

func TestWithoutCRDs_EveryCommandSaysNotInstalled(t *testing.T) {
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
