// Package smoke_test checks the main features end to end. `make test-oldest` also runs it on the
// oldest supported Kubernetes.
//
// All tests run in parallel on one control plane, with the real webhook server, controllers
// and scheduler. Stand-ins from test/cluster play Flux and a database operator. Each test
// works in its own namespace and must not change anything that another test relies on. Edge
// cases and faults belong in the integration packages, such as test/integration/admission/e2e and
// test/integration/availability/fault.
package smoke_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

var (
	cp    *controlplane.ControlPlane
	admin client.Client
)

func TestMain(m *testing.M) {
	harness.Main(m, &cp, controlplane.Options{}, setUp)
}

// setUp installs the webhook and creates the zones dc1, dc2 and dc3. Each zone has one node and
// one AffinityClass, both named after it.
func setUp(ctx context.Context) error {
	installed, err := platform.Install(ctx, cp, platform.Options{})
	if err != nil {
		return err
	}
	admin = installed.Client
	var nodes []controlplane.NodeSpec
	for _, zone := range []string{"dc1", "dc2", "dc3"} {
		class := objects.Class(zone, inZone(zone))
		if err := admin.Create(ctx, class); err != nil {
			return fmt.Errorf("create AffinityClass %s: %w", zone, err)
		}
		nodes = append(nodes, controlplane.NodeSpec{Name: zone, Labels: inZone(zone)})
	}
	if err := cp.AddNodes(ctx, nodes); err != nil {
		return err
	}
	return charts.Run(ctx, cp, charts.Examples)
}

func inZone(zone string) map[string]string {
	return map[string]string{corev1.LabelTopologyZone: zone}
}

// createNamespace creates a namespace that is governed in the given mode. Injection is off, so that a Pod is in its
// class only if the class was delivered to its chart.
func createNamespace(t *testing.T, name string, mode policy.Mode) string {
	t.Helper()
	if err := cp.CreateNamespace(t.Context(), name, map[string]string{policy.EnforceLabel: string(mode), policy.InjectLabel: "false"}); err != nil {
		t.Fatal(err)
	}
	return name
}

// create creates an object. It retries, because the webhook's caches may not have seen the
// objects that the test created just before.
func create(t *testing.T, object client.Object) {
	t.Helper()
	harness.Eventually(t, func() error { return admin.Create(t.Context(), object) })
}

// newRelease returns the HelmRelease "app" for a chart in charts/examples. It names no class
// if class is empty.
func newRelease(namespace, chart, class string) *unstructured.Unstructured {
	release := objects.Release(namespace, "app", map[string]any{"interval": "5m", "timeout": "2m", "chart": map[string]any{"spec": map[string]any{
		"chart": chart, "sourceRef": map[string]any{"kind": "HelmRepository", "name": "examples"},
	}}})
	release.SetLabels(map[string]string{
		lineage.LabelApplicationGroup: "apps.cozystack.io",
		lineage.LabelApplicationKind:  "Bucket",
		lineage.LabelApplicationName:  "app",
	})
	if class != "" {
		release.SetAnnotations(map[string]string{policy.ClassAnnotation: class})
	}
	return release
}

// waitForPods waits until exactly count Pods have the labels and all are bound to a node.
func waitForPods(t *testing.T, namespace string, labels client.MatchingLabels, count int) []corev1.Pod {
	t.Helper()
	var pods corev1.PodList
	harness.Eventually(t, func() error {
		if err := admin.List(t.Context(), &pods, client.InNamespace(namespace), labels); err != nil {
			return err
		}
		if len(pods.Items) != count {
			return fmt.Errorf("%d Pods have the labels %v, want %d", len(pods.Items), labels, count)
		}
		for _, pod := range pods.Items {
			if pod.Spec.NodeName == "" {
				return fmt.Errorf("pod %s is not bound to a node", pod.Name)
			}
		}
		return nil
	})
	return pods.Items
}

// checkInClass checks that each Pod has the class label and runs on the node of the class.
func checkInClass(t *testing.T, pods []corev1.Pod, class string) {
	t.Helper()
	for _, pod := range pods {
		if pod.Spec.NodeName != class || pod.Labels[policy.ClassLabel] != class {
			t.Errorf("Pod %s has node %q and class label %q, want %q for both", pod.Name, pod.Spec.NodeName, pod.Labels[policy.ClassLabel], class)
		}
	}
}

// warnings collects the API server's warnings.
type warnings []string

func (w *warnings) HandleWarningHeader(_ int, _, text string) { *w = append(*w, text) }

// dryRun creates a Pod as a dry run and returns the warnings, one per line.
func dryRun(t *testing.T, pod *corev1.Pod) (string, error) {
	t.Helper()
	config, err := cp.RESTConfig()
	if err != nil {
		t.Fatal(err)
	}
	var received warnings
	config.WarningHandler = &received
	c, err := client.New(config, client.Options{Mapper: admin.RESTMapper()})
	if err != nil {
		t.Fatal(err)
	}
	err = c.Create(t.Context(), pod.DeepCopy(), client.DryRunAll)
	return strings.Join(received, "\n"), err
}

// affinityctl runs the CLI against the control plane and returns its output and exit code.
func affinityctl(t *testing.T, args ...string) (string, int) {
	t.Helper()
	path, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	var output bytes.Buffer
	command := exec.CommandContext(t.Context(), path, args...)
	command.Env = append(os.Environ(), "KUBECONFIG="+cp.Kubeconfig())
	command.Stdout, command.Stderr = &output, &output
	var exit *exec.ExitError
	if err := command.Run(); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return output.String(), command.ProcessState.ExitCode()
}
