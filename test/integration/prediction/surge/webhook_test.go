package surge_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// governedObjects are two classes and an exclusive one, and a namespace with injection.
const governedObjects = `
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: east}, spec: {nodeSelector: {pool: east}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: west}, spec: {nodeSelector: {pool: west}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu},
 spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: [shop]}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: team, labels: {affinity.cozystack.io/enforce: deny},
 annotations: {affinity.cozystack.io/default-class: east, affinity.cozystack.io/allowed-classes: "east,west,gpu"}}}
`

// The server stays installed until the control plane stops.
func TestDrain_WithInjection(t *testing.T) {
	if _, err := platform.Install(cleanupContext(t), cp, platform.Options{}); err != nil {
		t.Fatal(err)
	}
	program(t, "kubectl", []byte(governedObjects), "apply", "-f", "-")
	addNodes(t, inPool("east-1", "east"), inPool("west-1", "west"))
	deployment := service("moving", "", "1", 1)
	deployment.Namespace, deployment.Spec.Template.Spec.NodeSelector = "team", nil
	awaitInjection(t, deployment, "east")
	create(t, deployment)
	defer program(t, "kubectl", nil, "delete", "deployment/moving", "-n", "team", "--cascade=foreground")
	onlyPod := func(node string) (pod *corev1.Pod) {
		harness.Eventually(t, func() error {
			var list corev1.PodList
			if err := api.List(t.Context(), &list, client.InNamespace("team")); err != nil || len(list.Items) != 1 || list.Items[0].Spec.NodeName != node {
				return fmt.Errorf("want one Pod on %s, got %d: %w", node, len(list.Items), err)
			}
			pod = &list.Items[0]
			return nil
		})
		return pod
	}
	setDefault := func(class string) {
		program(t, "kubectl", nil, "annotate", "--overwrite", "namespace/team", policy.DefaultClassAnnotation+"="+class)
		awaitInjection(t, deployment, class)
	}

	t.Log("the replacement follows a changed class")
	pod := onlyPod("east-1")
	setDefault("west")
	expectForecast(t, "east-1", forecast{verdict: "Placed", node: "west-1"})
	if node := replacementNode(t, pod); node != "west-1" {
		t.Fatalf("the replacement is on %q", node)
	}

	t.Log("a placeholder reaches an exclusive class, although its namespace defaults to another")
	gpu := inPool("gpu-1", "gpu")
	gpu.Taints = []corev1.Taint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}
	addNodes(t, gpu)
	trainer := service("trainer", "gpu", "1", 1)
	trainer.Spec.Template.Spec.Tolerations = []corev1.Toleration{{Key: "gpu", Operator: corev1.TolerationOpExists}}
	create(t, trainer)
	t.Cleanup(func() { remove(t, "trainer") })
	awaitBound(t, "trainer", "gpu-1", 1)
	gpu.Name = "gpu-2"
	addNodes(t, gpu)
	cordon(t, "gpu-1")
	manifest := program(t, "affinityctl", nil, "drain", "gpu-1", "-n", "team", "--image", "example.com/pause:1", "-o", "manifest", "--require-absorb")
	program(t, "kubectl", manifest, "apply", "-f", "-")
	program(t, "kubectl", manifest, "wait", "-f", "-", "--for=jsonpath={.spec.nodeName}=gpu-2", "--timeout=2m")
	program(t, "kubectl", manifest, "delete", "-f", "-")

	t.Log("without injection, the replacement is denied")
	pod = onlyPod("west-1")
	program(t, "kubectl", nil, "label", "namespace/team", policy.InjectLabel+"=false")
	awaitInjection(t, deployment, "")
	expectForecast(t, "west-1", forecast{verdict: "Nowhere", blocker: "Denied"})
	evict(t, pod)
	harness.Eventually(t, func() error {
		if err := api.Get(t.Context(), client.ObjectKeyFromObject(deployment), deployment); err != nil {
			return err
		}
		if !slices.ContainsFunc(deployment.Status.Conditions, func(c appsv1.DeploymentCondition) bool {
			return c.Type == appsv1.DeploymentReplicaFailure && strings.Contains(c.Message, `"west"`)
		}) {
			return fmt.Errorf("the replacement was not denied: %v", deployment.Status.Conditions)
		}
		return nil
	})
}

// awaitInjection waits until the server injects a pool into the Deployment's Pods, or denies them if
// pool is "".
func awaitInjection(t *testing.T, deployment *appsv1.Deployment, pool string) {
	t.Helper()
	harness.Eventually(t, func() error {
		pod := &corev1.Pod{Spec: *deployment.Spec.Template.Spec.DeepCopy()}
		pod.Namespace, pod.Name = deployment.Namespace, "probe"
		err := api.Create(t.Context(), pod, client.DryRunAll)
		if got := pod.Spec.NodeSelector["pool"]; got != pool || (err != nil) != (pool == "") {
			return fmt.Errorf("the Pod gets pool %q, want %q: %w", got, pool, err)
		}
		return nil
	})
}
