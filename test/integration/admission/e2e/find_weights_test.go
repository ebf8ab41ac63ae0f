package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const weightedDeployment = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata:
      labels: {app: web}
      annotations: {affinity.cozystack.io/binary: '{"cache": 100, "noisy": -1}'}
    spec: {containers: [{name: web, image: web}]}
`

// A user with the view role finds the objects that use weights, converts the manifest and applies
// it. After that only the old ReplicaSet has weights.
func TestAffinityctlBinary_FindsAndConvertsWeights(t *testing.T) {
	ns := createNamespace(t, "ctl-find", nil)
	applied := func(manifest string) {
		t.Helper()
		if _, errOut, err := kubectl(t, manifest, "apply", "-n", ns, "-f", "-"); err != nil {
			t.Fatalf("kubectl apply: %v\n%s", err, errOut)
		}
	}
	applied(weightedDeployment)
	applied(`{"apiVersion":"rbac.authorization.k8s.io/v1","kind":"RoleBinding","metadata":{"name":"find"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"view"},"subjects":[{"kind":"User","name":"finder","apiGroup":"rbac.authorization.k8s.io"}]}`)
	viewer, err := env.Kubeconfig("finder", "finder", "system:authenticated")
	objects.Must(t, err)
	awaitFoundKinds(t, viewer, ns, 1, "Deployment", "Pod", "ReplicaSet")
	file := filepath.Join(t.TempDir(), "web.yaml")
	objects.Must(t, os.WriteFile(file, []byte(weightedDeployment), 0o600))
	if out, output, code := affinityctl(t, viewer, "binary", "find", "-A"); code != 4 || out != "" || !strings.Contains(output, `User "finder" cannot list resource "pods"`) {
		t.Errorf("binary find -A as a viewer of one namespace: exit code %d\n%s%s", code, out, output)
	}
	converted, output := runBinaryConvert(t, file)
	if !strings.Contains(output, "spec.template.metadata.annotations[affinity.cozystack.io/binary]: ") {
		t.Errorf("the output does not name the changed field: %s", output)
	}
	applied(converted)
	awaitFoundKinds(t, viewer, ns, 1, "ReplicaSet")
	if _, errOut, err := kubectl(t, "", "delete", "replicasets", "-n", ns, "-l", "app=web"); err != nil {
		t.Fatalf("kubectl delete: %v\n%s", err, errOut)
	}
	awaitFoundKinds(t, viewer, ns, 1) // nothing is found, but this user may not list operator resources
}

// awaitFoundKinds waits until affinityctl binary find reports exactly these kinds, in order.
func awaitFoundKinds(t *testing.T, kubeconfig, ns string, code int, kinds ...string) {
	t.Helper()
	harness.Eventually(t, func() error {
		out, errOut, got := affinityctl(t, kubeconfig, "binary", "find", "-n", ns, "-o", "json")
		var report struct {
			Results []struct{ Object struct{ Kind string } }
		}
		if err := json.Unmarshal([]byte(out), &report); err != nil {
			return fmt.Errorf("%w: %s%s", err, out, errOut)
		}
		var found []string
		for _, result := range report.Results {
			found = append(found, result.Object.Kind)
		}
		if diff := cmp.Diff(kinds, found); diff != "" || got != code {
			return fmt.Errorf("exit code %d, want %d; kinds (-want +got):\n%s", got, code, diff)
		}
		return nil
	})
}

// runBinaryConvert runs affinityctl binary convert, which needs no cluster.
func runBinaryConvert(t *testing.T, file string) (stdout, stderr string) {
	t.Helper()
	path, err := controlplane.Binary("affinityctl")
	objects.Must(t, err)
	var out, output bytes.Buffer
	command := exec.CommandContext(t.Context(), path, "binary", "convert", "-f", file)
	command.Stdout, command.Stderr = &out, &output
	if err := command.Run(); err != nil {
		t.Fatalf("affinityctl binary convert: %v\n%s", err, output.String())
	}
	return out.String(), output.String()
}
