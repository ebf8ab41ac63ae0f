// Package inject_test checks, with the real controllers and scheduler and without Flux, where Pods
// land when their class is injected in the default installation. KWOK stands in for the kubelets,
// and pgop for a database operator.
package inject_test

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

var (
	cp        *controlplane.ControlPlane
	installed *platform.Platform
	// nodes holds the labels of each node.
	nodes = map[string]map[string]string{}
)

const (
	zone         = corev1.LabelTopologyZone
	capacityType = "karpenter.sh/capacity-type"
)

func TestMain(m *testing.M) { harness.Main(m, &cp, controlplane.Options{}, setUp) }

// setUp builds a cluster in which the scheduler alone would not produce the expected placements:
// dc1 has one small node, and zone z1 has most of the region's nodes.
func setUp(ctx context.Context) (err error) {
	if installed, err = platform.Install(ctx, cp, platform.Options{}); err != nil {
		return err
	}
	small := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4")}
	specs := []controlplane.NodeSpec{
		{Name: "dc1", Labels: map[string]string{zone: "dc1"}, Capacity: small},
		{Name: "dc1-gpu", Labels: map[string]string{zone: "dc1", "node.kubernetes.io/gpu": "true"}, Taints: []corev1.Taint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}},
		{Name: "dc2", Labels: map[string]string{zone: "dc2"}},
		{Name: "spot", Labels: map[string]string{capacityType: "spot"}, Capacity: small},
		{Name: "on-demand", Labels: map[string]string{capacityType: "on-demand"}, Capacity: small},
	}
	for i, name := range []string{"z1", "z1", "z1", "z1", "z2", "z3"} {
		spec := controlplane.NodeSpec{Name: fmt.Sprint("eu-", i), Labels: map[string]string{corev1.LabelTopologyRegion: "eu", zone: name}}
		if name != "z1" {
			spec.Capacity = small
		}
		specs = append(specs, spec)
	}
	for _, spec := range specs {
		nodes[spec.Name] = spec.Labels
	}
	if err := cp.AddNodes(ctx, specs); err != nil {
		return err
	}
	return charts.RunOperator(ctx, cp)
}

// run runs kubectl, helm or affinityctl as an administrator, and returns its combined output.
func run(t *testing.T, stdin, program string, args ...string) (string, error) {
	t.Helper()
	path, err := controlplane.Binary(program)
	if err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), path, args...)
	command.Env, command.Stdin = controlplane.Env("HOME="+cp.Dir(), "KUBECONFIG="+cp.Kubeconfig()), strings.NewReader("---\n"+stdin) // kubectl reads a leading { as JSON
	out, err := command.CombinedOutput()
	return string(out), err
}

func mustRun(t *testing.T, stdin, program string, args ...string) string {
	t.Helper()
	out, err := run(t, stdin, program, args...)
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", program, strings.Join(args, " "), err, out)
	}
	return out
}

func apply(t *testing.T, namespace, manifest string) string {
	t.Helper()
	return mustRun(t, manifest, "kubectl", "apply", "-n", namespace, "-f", "-")
}

func createZoneClasses(t *testing.T) {
	t.Helper()
	for _, name := range []string{"dc1", "dc2"} {
		mustRun(t, fmt.Sprintf(`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s}, spec: {nodeSelector: {%s: %[1]s}}}`, name, zone),
			"kubectl", "apply", "--server-side", "-f", "-")
	}
}

// govern creates a namespace in deny mode. Annotations have the form key=value.
func govern(t *testing.T, name string, inject bool, annotations ...string) string {
	t.Helper()
	labels := map[string]string{}
	if !inject {
		labels[policy.InjectLabel] = "false"
	}
	if err := cp.CreateNamespace(t.Context(), name, labels); err != nil {
		t.Fatal(err)
	}
	if len(annotations) > 0 {
		mustRun(t, "", "kubectl", append([]string{"annotate", "namespace", name}, annotations...)...)
	}
	// The mode comes last, so the server never caches the namespace without its annotations.
	mustRun(t, "", "kubectl", "label", "namespace", name, policy.EnforceLabel+"=deny")
	return name
}

// deployment returns a Deployment that names a class and has no scheduling constraints.
func deployment(name, class string, replicas int, cpu string) string {
	return fmt.Sprintf(`
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s, annotations: {affinity.cozystack.io/class: %[2]s}}
spec:
  replicas: %[3]d
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata: {labels: {app: %[1]s}}
    spec:
      containers: [{name: main, image: "app:1", resources: {requests: {cpu: %[4]q}}}]
`, name, class, replicas, cpu)
}

// countBy counts nodes by the value of a label.
func countBy(label string, names []string) map[string]int {
	counts := map[string]int{}
	for _, name := range names {
		counts[nodes[name][label]]++
	}
	return counts
}

// awaitPlacement waits until the matching Pods, counted by a label of their nodes, are as wanted.
// Pods without a node count under "".
func awaitPlacement(t *testing.T, namespace string, match client.MatchingLabels, label string, want map[string]int) {
	t.Helper()
	harness.Eventually(t, func() error {
		var pods corev1.PodList
		if err := installed.Client.List(t.Context(), &pods, client.InNamespace(namespace), match); err != nil {
			return err
		}
		var names []string
		for _, pod := range pods.Items {
			if pod.DeletionTimestamp == nil {
				names = append(names, pod.Spec.NodeName)
			}
		}
		if got := countBy(label, names); !maps.Equal(got, want) {
			return fmt.Errorf("the Pods %v by %s are %v, want %v", match, label, got, want)
		}
		return nil
	})
}
