package root_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestPreview_ClusterMatchesSnapshot(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.KaironSnapshot)
	_, want, _ := clitest.Invoke(t, "", "preview", "-f", "testdata/preview/machine.yaml", "--replicas", "3", "--snapshot", clitest.KaironSnapshot, "-o", "yaml")
	code, got, errs := clitest.Invoke(t, "", "preview", "-f", "testdata/preview/machine.yaml", "--replicas", "3", "--kubeconfig", cluster.Kubeconfig(t, "shop"), "-o", "yaml")
	want, _, _ = strings.Cut(want, "notes:")
	if code != 3 || got != want || errs != "" {
		t.Errorf("exit code %d, stderr %q, got\n%s\nwant\n%s", code, errs, got, want)
	}
}

func TestCluster_OptionalKindsNotServed(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, "testdata/preview/daemonset.yaml")
	cluster.Unserve("machines", "machinequotas", "resourceclaims", "resourceslices", "affinityclasses")
	code, out, errs := clitest.Invoke(t, "", "preview", "-f", clitest.WebManifest, "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != 1 || !strings.HasPrefix(errs, "warning: affinityclass is not installed") || !strings.Contains(out, "0 of 0 nodes") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
	if code, _, errs := clitest.Invoke(t, "", "nodes", "--kubeconfig", cluster.Kubeconfig(t, "")); code != 0 {
		t.Errorf("exit code %d: %s", code, errs)
	}
}

func TestNamespace_DefaultsToContext(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.KaironSnapshot)
	for _, tt := range []struct {
		name string
		args []string
		want string
	}{
		{"from the context", []string{"--kubeconfig", cluster.Kubeconfig(t, "bank")}, "bank"},
		{"the flag overrides the context", []string{"--kubeconfig", cluster.Kubeconfig(t, "bank"), "-n", "shop"}, "shop"},
		{"default if the context has none", []string{"--kubeconfig", cluster.Kubeconfig(t, "")}, "default"},
		{"default for a snapshot, whatever the kubeconfig", []string{"--kubeconfig", cluster.Kubeconfig(t, "bank"), "--snapshot", clitest.PreviewSnapshot}, "default"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			want := fmt.Sprintf(`.items[0].object | .name == "nowhere" and .namespace == %q`, tt.want)
			clitest.ExpectJSON(t, "", 1, want, append([]string{"preview", "-f", clitest.UnschedulableManifest}, tt.args...)...)
		})
	}
}

func TestPreview_NamesForbiddenResource(t *testing.T) {
	t.Parallel()
	for _, resource := range []string{"nodes", "namespaces", "pods", "resourcequotas", "priorityclasses", "machines", "machinequotas"} {
		t.Run(resource, func(t *testing.T) {
			cluster := clitest.Serve(t, clitest.KaironSnapshot)
			cluster.Forbid(resource)
			code, out, errs := clitest.Invoke(t, "", "preview", "-f", clitest.WebManifest, "--kubeconfig", cluster.Kubeconfig(t, ""))
			if code != 4 || out != "" || !strings.HasPrefix(errs, "error: list ") || !strings.Contains(errs, `cannot list resource "`+resource+`"`) {
				t.Errorf("exit code %d: %s%s", code, out, errs)
			}
		})
	}
}

func TestCluster_NonKubernetesServerIsAnError(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	kubeconfig := (&apiserver.Server{Server: other}).Kubeconfig(t, "")
	for _, command := range [][]string{{"preview", "-f", clitest.WebManifest}, {"nodes"}} {
		code, out, errs := clitest.Invoke(t, "", append(command, "--kubeconfig", kubeconfig)...)
		if code != 4 || out != "" || !strings.Contains(errs, "list nodes: ") {
			t.Errorf("%v: exit code %d: %s%s", command, code, out, errs)
		}
	}
}

func TestPreview_ForbiddenDevicesMayFit(t *testing.T) {
	t.Parallel()
	const train = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"train"},"spec":{"containers":[{"name":"c","image":"i"}],"resourceClaims":[{"name":"gpu","resourceClaimName":"gpu"}]}}
---
{"apiVersion":"resource.k8s.io/v1","kind":"ResourceClaim","metadata":{"name":"gpu"},"spec":{"devices":{"requests":[{"name":"one","exactly":{"deviceClassName":"gpu","allocationMode":"ExactCount","count":1}}]}}}
---
{"apiVersion":"resource.k8s.io/v1","kind":"DeviceClass","metadata":{"name":"gpu"}}
`
	cluster := clitest.Serve(t, clitest.KaironSnapshot)
	cluster.Forbid("resourceslices")
	const want = `.items[0] | .verdict == "MayFit" and .unread == ["ResourceSlice"]`
	clitest.ExpectJSON(t, train, 1, want, "preview", "-f", "-", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
}

// Tenants may be served by an aggregated API server, which can be down on its own.
func TestTenants_UnavailableAPIIsAnError(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.ShopSnapshot)
	cluster.Stale("apps.cozystack.io")
	cluster.Refuse(func(path string) *apierrors.StatusError {
		if strings.HasPrefix(path, "/apis/apps.cozystack.io/") {
			return apierrors.NewServiceUnavailable("unavailable")
		}
		return nil
	})
	if code, out, errs := clitest.Invoke(t, "", "tenants", "--kubeconfig", cluster.Kubeconfig(t, "shop")); code != 4 {
		t.Errorf("exit code %d, want 4:\n%s%s", code, out, errs)
	}
}
