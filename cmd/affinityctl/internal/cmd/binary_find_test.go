package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func storedPod(namespace, name, value string) string {
	return fmt.Sprintf(`{"apiVersion":"v1","kind":"Pod","metadata":{"namespace":%q,"name":%q,"annotations":{"affinity.cozystack.io/binary":%q}}}`, namespace, name, value)
}

func storedDeployment(namespace, name, value string) string {
	return fmt.Sprintf(`{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"namespace":%q,"name":%q},"spec":{"template":{"metadata":{"annotations":{"affinity.cozystack.io/binary":%q}}}}}`, namespace, name, value)
}

func TestFind_Cluster(t *testing.T) {
	t.Parallel()
	server := clitest.ServePaged(t,
		storedPod("shop", "web-1", `{"db":1}`), storedPod("bank", "api", `{"db":-1}`), storedPod("shop", "old", `{"db":0.5}`),
		`{"apiVersion":"v1","kind":"Pod","metadata":{"namespace":"shop","name":"plain"}}`,
		storedDeployment("shop", "web", `{"db":1}`), storedDeployment("bank", "api", `{"prefer_with_tag":["db"]}`))
	config := server.Kubeconfig(t, "shop")
	for _, tt := range []struct {
		name string
		args []string
		code int
		want string
	}{
		{"all namespaces, paginated", []string{"-A"}, 1, "find-cluster.txt"},
		{"namespace of the context", nil, 1, "find-shop.txt"},
		{"a namespace", []string{"-n", "shop"}, 1, "find-shop.txt"},
		{"a namespace with nothing in it", []string{"-n", "empty"}, 0, "find-empty.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"binary", "find", "--kubeconfig", config}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, stderr %q", code, errs)
			}
			clitest.Golden(t, tt.want, out)
		})
	}
}

func TestFind_ForbiddenKind(t *testing.T) {
	t.Parallel()
	server := clitest.ServePaged(t, storedPod("shop", "web-1", `{"prefer_with_tag":["db"]}`))
	server.Forbid("statefulsets")
	code, out, errs := clitest.Invoke(t, "", "binary", "find", "-A", "--kubeconfig", server.Kubeconfig(t, "shop"))
	if !strings.Contains(out, "not searched: list statefulsets: ") || !strings.Contains(out, "cannot list") || code != 1 || errs != "" {
		t.Errorf("exit code %d, %q %s", code, out, errs)
	}
}

func TestFind_ClusterUnavailable(t *testing.T) {
	t.Parallel()
	if code, _, errs := clitest.Invoke(t, "", "binary", "find", "--kubeconfig", "testdata/none"); code != 4 || errs == "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}

// Operators and charts copy annotations from their own resources to Pods.
func TestFind_InheritedValues(t *testing.T) {
	t.Parallel()
	server := clitest.ServePaged(t,
		`{"apiVersion":"postgresql.cnpg.io/v1","kind":"Cluster","metadata":{"namespace":"shop","name":"db"},"spec":{"inheritedMetadata":{"annotations":{"affinity.cozystack.io/binary":"{\"web\":5}"}}}}`,
		`{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"namespace":"shop","name":"app"},"spec":{"values":{"parts":[{"podAnnotations":{"affinity.cozystack.io/binary":"{\"web\":-5}"}}]}}}`)
	const want = `.summary.weighted == 2 and ([.results[].path] | sort) == [
		"spec.inheritedMetadata.annotations[affinity.cozystack.io/binary]",
		"spec.values.parts[0].podAnnotations[affinity.cozystack.io/binary]"]`
	if errs := clitest.ExpectJSON(t, "", 1, want, "binary", "find", "--kubeconfig", server.Kubeconfig(t, "shop")); errs != "" {
		t.Errorf("stderr: %s", errs)
	}
}

func TestFind_Files(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		code int
		file string
	}{
		{"text", []string{"-f", binaryShop, "-f", binaryMore}, 1, "find.txt"},
		{"JSON has full values", []string{"-f", "testdata/binary", "-o", "json"}, 1, "find.json"},
		{"no weighted values", []string{"-f", clitest.BinaryPodsManifest}, 0, "find-none.txt"},
		{"an object without a namespace has the one that is given", []string{"-n", "shop", "-f", binaryMore, "-o", "yaml"}, 1, "find.yaml"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"binary", "find"}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, want %d; stderr %q", code, tt.code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
	if code, _, errs := clitest.Invoke(t, "", "binary", "find", "-f", "testdata/none"); code != 2 || errs == "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}
