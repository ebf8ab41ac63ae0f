package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestDepends_OutputAndExitCodes(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, args string
		code       int
		says       []string
	}{
		{"a workload", "deployment/cache", 1, []string{"1 scheduled Pod(s) of Deployment cache", "shop/web-0  node-a  require_with_tag cache  Unsatisfiable", "2 node(s): require_with_tag cache"}},
		{"one of two neighbours", "pod/db-0", 0, []string{"shop/report-0  node-b  app=db on kubernetes.io/hostname  Fits"}},
		{"a node with one of them", "node node-a", 0, []string{"shop/report-0", "Fits"}},
		{"no dependents", "pod/web-0", 0, []string{"No Pod depends on the 1 scheduled Pod(s) of Pod web-0."}},
		{"no object", "", 2, []string{"specify an object as KIND/NAME"}},
		{"no kind", "cache", 2, []string{`"cache" is not KIND/NAME`}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			args := append([]string{"depends", "--kubeconfig", clitest.Serve(t, clitest.DependentsSnapshot).Kubeconfig(t, "shop")}, strings.Fields(tt.args)...)
			code, out, errs := clitest.Invoke(t, "", args...)
			fromFile := append([]string{"depends", "-n", "shop", "--snapshot", clitest.DependentsSnapshot}, strings.Fields(tt.args)...)
			fileCode, fileOut, fileErrs := clitest.Invoke(t, "", fromFile...)
			if fileCode != code || fileOut != out || fileErrs != errs {
				t.Errorf("with --snapshot: exit code %d:\n%s%s\non the cluster: exit code %d:\n%s%s", fileCode, fileOut, fileErrs, code, out, errs)
			}
			for _, says := range tt.says {
				if code != tt.code || !strings.Contains(out+errs, says) {
					t.Errorf("exit code %d, want %d and %q:\n%s%s", code, tt.code, says, out, errs)
				}
			}
		})
	}
	for _, kind := range []string{"nodes", "pods"} {
		cluster := clitest.Serve(t, clitest.DependentsSnapshot)
		cluster.Forbid(kind)
		if code, out, errs := clitest.Invoke(t, "", "depends", "deployment/cache", "--kubeconfig", cluster.Kubeconfig(t, "shop")); code != 4 || out != "" || !strings.Contains(errs, kind) {
			t.Errorf("%s forbidden: exit code %d: %s%s", kind, code, out, errs)
		}
	}
}

// A snapshot has no API discovery, so there a misspelt kind is only a missing object.
func TestDepends_MissingObject(t *testing.T) {
	t.Parallel()
	cluster := "--kubeconfig=" + clitest.Serve(t, clitest.DependentsSnapshot).Kubeconfig(t, "shop")
	const snapshot = "--snapshot=" + clitest.DependentsSnapshot
	for _, tt := range []struct {
		source, object string
		code           int
		says           string
	}{
		{cluster, "pod/nope", 1, "pod/nope not found in namespace shop"},
		{snapshot, "pod/nope", 1, "the snapshot contains no pod/nope in namespace shop"},
		{cluster, "gadget/cache", 2, "no such kind: gadget"},
		{snapshot, "gadget/cache", 1, "the snapshot contains no gadget/cache in namespace shop"},
	} {
		code, out, errs := clitest.Invoke(t, "", "depends", "-n", "shop", tt.source, tt.object)
		if code != tt.code || out != "" || !strings.Contains(errs, tt.says) {
			t.Errorf("%s %s: exit code %d, want %d and %q:\n%s%s", tt.source, tt.object, code, tt.code, tt.says, out, errs)
		}
	}
}
