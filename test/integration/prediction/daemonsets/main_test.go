// Package daemonsets_test compares the predictions for DaemonSets with what their real controller does, in the
// default installation. KWOK stands in for the kubelets.
package daemonsets_test

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

var (
	cp        *controlplane.ControlPlane
	installed *platform.Platform
)

func TestMain(m *testing.M) { harness.Main(m, &cp, controlplane.Options{}, setUp) }

// setUp adds the nodes a, b, c and r. Each is a pool of its own, and b and r have a taint.
func setUp(ctx context.Context) (err error) {
	if _, err := run(ctx, "", "kubectl", "create", "-f", "testdata/beat-crd.yaml"); err != nil {
		return err
	}
	if installed, err = platform.Install(ctx, cp, platform.Options{}); err != nil {
		return err
	}

	var nodes []controlplane.NodeSpec
	for name, isTainted := range map[string]bool{"a": false, "b": true, "c": false, "r": true} {
		node := controlplane.NodeSpec{Name: name, Labels: map[string]string{"pool": name}}
		if isTainted {
			node.Taints = []corev1.Taint{{Key: name, Effect: corev1.TaintEffectNoSchedule}}
		}
		nodes = append(nodes, node)
	}
	return cp.AddNodes(ctx, nodes)
}

// run runs kubectl or affinityctl as an admin, and returns its standard output.
func run(ctx context.Context, stdin, program string, args ...string) (string, error) {
	path, err := controlplane.Binary(program)
	if err != nil {
		return "", err
	}

	var stderr bytes.Buffer
	command := exec.CommandContext(ctx, path, args...)
	command.Env = controlplane.Env("HOME="+cp.Dir(), "KUBECONFIG="+cp.Kubeconfig())
	command.Stdin, command.Stderr = strings.NewReader("---\n"+stdin), &stderr // kubectl reads a leading { as JSON
	out, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w: %s", program, strings.Join(args, " "), err, &stderr)
	}
	return string(out), err
}

func kubectl(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	out, err := run(t.Context(), stdin, "kubectl", args...)
	objects.Must(t, err)
	return out
}

// apply applies manifests, and returns the UID if there is only one.
func apply(t *testing.T, manifests ...string) string {
	t.Helper()
	return kubectl(t, strings.Join(manifests, "\n---\n"), "apply", "--server-side", "--force-conflicts", "-f", "-", "-o", "jsonpath={.metadata.uid}")
}
