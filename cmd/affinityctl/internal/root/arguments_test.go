package root_test

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestUsage_RejectsInvalidArguments(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ reason, line, want string }{
		{"misspelled command", "chekc", `error: unknown command "chekc" for "affinityctl"; did you mean "check"?`},
		{"misspelled command with flags", "chekc -f web.yaml", `error: unknown command "chekc" for "affinityctl"; did you mean "check"?`},
		{"command without a close match", "get nodes", `error: unknown command "get" for "affinityctl"; run 'affinityctl --help' for a list of commands`},
		{"misspelled subcommand", "binary conver", `error: unknown command "conver" for "affinityctl binary"; did you mean "convert"?`},
		{"a shell", "completion foo", `error: unknown command "foo" for "affinityctl completion"`},
		{"help for an unknown command", "help chekc", `error: unknown command "chekc" for "affinityctl"; did you mean "check"?`},
		{"unknown flag", "--nope", "error: unknown flag: --nope"},
		{"misspelled flag", "check --chrat .", "error: unknown flag: --chrat; did you mean --chart?"},
		{"a chart for deliver", "deliver web", `error: unexpected argument "web": specify the chart with --chart web`},
		{"no namespace", "adopt", "error: specify the namespace to adopt: affinityctl adopt NAMESPACE"},
		{"a chart as a file", "check -f ../../charts/examples/web", "error: ../../charts/examples/web is a chart: use --chart ../../charts/examples/web"},
		{"values as a file", "check -f ../../charts/examples/web/values.yaml", "if it is a values file, use --chart DIR --values ../../charts/examples/web/values.yaml"},
		{"misspelled class", "check -f testdata/cluster.yaml --class fsat", `error: AffinityClass "fsat": AffinityClass not found among dc1`},
		{"a file for check", "check web.yaml", `error: unexpected argument "web.yaml": specify files with -f`},
		{"a file for preview", "preview web.yaml", `error: unexpected argument "web.yaml": specify files with -f`},
		{"a file for find", "binary find web.yaml", `error: unexpected argument "web.yaml": specify files with -f`},
		{"a namespace", "audit shop", `error: unexpected argument "shop": to select a namespace, use -n shop`},
		{"no object for why", "why", "KIND/NAME, such as pod/web-0"},
		{"no object for lineage", "lineage", "specify an object as KIND/NAME"},
		{"two objects", "why pod/a pod/b", "specify one object, as KIND/NAME or KIND NAME"},
		{"an object and files", "why pod/a -f web.yaml", "either pod/a or -f, not both"},
	} {
		t.Run(tt.line, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", strings.Fields(tt.line)...)
			if code != 2 || out != "" || !strings.Contains(errs, tt.want) {
				t.Errorf("%s: exit code %d, %q, stderr %q; want 2 and %q", tt.reason, code, out, errs, tt.want)
			}
		})
	}
}

func TestGroups_ShowHelpWithoutArguments(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"", "help", "binary", "help binary", "completion"} {
		if code, out, errs := clitest.Invoke(t, "", strings.Fields(line)...); code != 0 || !strings.Contains(out, " Commands:") || errs != "" {
			t.Errorf("%q: exit code %d, stderr %q:\n%s", line, code, errs, out)
		}
	}
}

func TestObjectArg_AcceptsKindAndName(t *testing.T) {
	t.Parallel()
	kubeconfig := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	for _, command := range []string{"why", "lineage"} {
		_, want, _ := clitest.Invoke(t, "", command, "deployment/web", "--kubeconfig", kubeconfig)
		code, got, errs := clitest.Invoke(t, "", command, "deployment", "web", "--kubeconfig", kubeconfig)
		if code != 0 || got != want || got == "" || errs != "" {
			t.Errorf("%s: exit code %d, stderr %q:\n%s", command, code, errs, got)
		}
	}
}

func TestNamespace_MissingIsAnError(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"audit", "binary find"} {
		t.Run(command, func(t *testing.T) {
			cluster := clitest.Serve(t, clitest.ShopSnapshot)
			args := append(strings.Fields(command), "-n", "nope", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
			if code, out, errs := clitest.Invoke(t, "", args...); code != 2 || out != "" || errs != "error: namespace nope not found\n" {
				t.Errorf("exit code %d: %s%s", code, out, errs)
			}
		})
	}
}

func TestNamespace_ForbiddenIsNotAnError(t *testing.T) {
	t.Parallel()
	server := clitest.ServePaged(t)
	server.Forbid("namespaces")
	const want = `.namespace == "closed" and .summary == {weighted: 0, binary: 0, unreadable: 0}`
	if errs := clitest.ExpectJSON(t, "", 0, want, "binary", "find", "-n", "closed", "--kubeconfig", server.Kubeconfig(t, "shop")); errs != "" {
		t.Errorf("stderr: %s", errs)
	}
}

func TestKubeconfig_MissingOrUnknownEntry(t *testing.T) {
	t.Setenv("KUBECONFIG", filepath.Join(t.TempDir(), "none"))
	kubeconfig := clitest.Serve(t, clitest.ShopSnapshot).Kubeconfig(t, "shop")
	for _, command := range []string{"audit", "binary find", "nodes", "classes", "why pod/a", "lineage pod/a", "preview -f " + clitest.WebManifest, "drain node-a", liveCheck(t)} {
		code, _, errs := clitest.Invoke(t, "", strings.Fields(command)...)
		if code != 4 || errs != "error: no kubeconfig: use --kubeconfig, or set KUBECONFIG\n" {
			t.Errorf("%s: exit code %d: %s", command, code, errs)
		}
		args := append(strings.Fields(command), "--kubeconfig", kubeconfig, "--context", "nope")
		if code, _, errs := clitest.Invoke(t, "", args...); code != 2 || errs != "error: the kubeconfig has no such context: nope\n" {
			t.Errorf("%s: exit code %d: %s", command, code, errs)
		}
		args = append(strings.Fields(command), "--kubeconfig", kubeconfig, "--user", "nope")
		if code, _, errs := clitest.Invoke(t, "", args...); code != 2 || errs != "error: the kubeconfig has no such user: nope\n" {
			t.Errorf("%s: exit code %d: %s", command, code, errs)
		}
	}
}

func TestNameArgument_AcceptsKindPrefix(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"nodes", "node-a", "node/node-a", "--snapshot", clitest.PreviewSnapshot}, {"classes", "dc12", "affinityclass/dc12", "-f", "testdata/cluster.yaml"}} {
		_, want, _ := clitest.Invoke(t, "", args[0], args[1], args[3], args[4])
		if code, got, errs := clitest.Invoke(t, "", args[0], args[2], args[3], args[4]); code != 0 || got != want || got == "" {
			t.Errorf("%v: exit code %d: %s%s", args, code, got, errs)
		}
	}
}

// liveCheck returns a check command line that connects to a cluster.
func liveCheck(t *testing.T) string {
	t.Helper()
	return "check --live --class dc1 --classes " + clitest.WriteFile(t, tenantOfReleases) + " --chart ../../charts/examples/forgetful"
}

func TestCheck_ConnectionFlagsRequireLive(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--context", "--as", "--server"} {
		if code, _, errs := clitest.Invoke(t, "", "check", "-f", clitest.WebManifest, flag, "nope"); code != 2 || !strings.Contains(errs, flag+" requires --live") {
			t.Errorf("%s: exit code %d: %s", flag, code, errs)
		}
	}
}
