package envtest

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	mutate           = "/mutate-pod"
	validate         = "/validate-pod"
	platformLabel    = "platform.example.org/tenant"
	mirror           = "kubernetes.io/config.mirror"
	releaseNamespace = "scope-release"
)

// With the chart's webhook configurations and a platform label, the API server sends a Pod to each
// path once, or not at all.
func TestWebhookScope_SelectsPods(t *testing.T) {
	both := []string{mutate, validate}
	tests := []struct {
		name   string
		labels map[string]string
		as     []string
		mirror bool
		binary bool
		want   []string
	}{
		{name: "opted-in", labels: map[string]string{enforce: "deny"}, want: both},
		{name: "warn", labels: map[string]string{enforce: "warn"}, want: []string{mutate + "/warn", validate + "/warn"}},
		{name: "audit", labels: map[string]string{enforce: "audit"}, want: []string{mutate + "/warn", validate + "/warn"}},
		{name: "audit-with-binary-affinity", labels: map[string]string{enforce: "audit"}, binary: true, want: []string{mutate + "/warn", validate + "/warn"}},
		{name: "platform-and-audit", labels: map[string]string{platformLabel: "a", enforce: "audit"}, want: []string{mutate + "/warn", validate + "/warn"}},
		{name: "unlabelled"},
		{name: "unknown-mode", labels: map[string]string{enforce: "off"}, want: both},
		{name: "platform", labels: map[string]string{platformLabel: "a"}, want: both},
		{name: "platform-and-opted-in", labels: map[string]string{platformLabel: "a", enforce: "deny"}, want: both},
		{name: "platform-and-unknown-mode", labels: map[string]string{platformLabel: "a", enforce: "off"}, want: both},
		{name: "system", labels: map[string]string{system: "true", enforce: "deny", platformLabel: "a"}},
		{name: "not-a-system", labels: map[string]string{system: "false", enforce: "deny"}, want: both},
		{name: "mirror-by-a-node", labels: map[string]string{enforce: "deny"}, as: []string{"system:node:n1", "system:nodes"}, mirror: true},
		{name: "mirror-by-somebody", labels: map[string]string{enforce: "deny"}, as: []string{"somebody", "developers"}, mirror: true, want: both},
		{name: "a-plain-pod-by-a-node", labels: map[string]string{enforce: "deny"}, as: []string{"system:node:n1", "system:nodes"}, want: both},
		{name: releaseNamespace, labels: map[string]string{enforce: "deny", platformLabel: "a"}},
		{name: "kube-system", labels: map[string]string{enforce: "deny", platformLabel: "a"}},
	}
	root := adminClient(t)
	seen := installRecordingWebhook(t, root)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			ensureNamespace(t, root, namespaceOf(test.name), test.labels)
			creator := root
			if test.as != nil {
				creator = clientAs(t, test.as[0], test.as[1:]...)
			}
			pod := newPod(namespaceOf(test.name), test.mirror)
			if test.binary {
				withBinaryAffinity(pod)
			}
			if err := creator.Create(t.Context(), pod, client.DryRunAll); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(test.want, seen.take()); diff != "" {
				t.Errorf("reviews (-want +got):\n%s", diff)
			}
		})
	}
}

// Updates reach the server only if they can change a verdict or a warning.
func TestWebhookScope_SelectsUpdates(t *testing.T) {
	const name = "scope-updates"
	root := adminClient(t)
	seen := installRecordingWebhook(t, root)
	governed := namespace(name, map[string]string{enforce: "deny"})
	createForTest(t, root, governed)
	pod := newPod(name, false)
	pod.Spec.Tolerations = slices.Repeat([]corev1.Toleration{{Key: "a", Operator: corev1.TolerationOpExists}}, 2)
	app := map[string]string{"app": "web"}
	deployment := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: "web"}, Spec: appsv1.DeploymentSpec{
		Selector: &metav1.LabelSelector{MatchLabels: app},
		Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: app}, Spec: pod.Spec},
	}}
	createForTest(t, root, pod)
	createForTest(t, root, deployment)
	annotate := func(key string) string {
		return `{"op":"add","path":"/metadata/annotations","value":{"` + key + `":"dc1"}}`
	}
	for _, tt := range []struct {
		name   string
		object client.Object
		patch  string
		want   []string
	}{
		{"a Pod's annotation", pod, annotate("note"), nil},
		{"a new toleration", pod, `{"op":"add","path":"/spec/tolerations/-","value":{"key":"gpu","operator":"Exists"}}`, []string{validate}},
		{"a toleration in place of a duplicate", pod, `{"op":"replace","path":"/spec/tolerations/1/key","value":"spot"}`, []string{validate}},
		{"a Deployment's annotation", deployment, annotate("note"), nil},
		{"a Deployment's class", deployment, annotate("affinity.cozystack.io/class"), []string{"/validate-workload"}},
		{"a Deployment's misspelled key", deployment, annotate("affinity.cozystack.io/clazz"), []string{"/validate-workload"}},
		{"the same key of a Deployment", deployment, annotate("affinity.cozystack.io/clazz"), nil},
		{"a Namespace's annotation", governed, annotate("note"), nil},
		{"a Namespace's mode", governed, `{"op":"replace","path":"/metadata/labels/affinity.cozystack.io~1enforce","value":"warn"}`, nil},
		{"a Namespace's misspelled key", governed, annotate("affinity.cozystack.io/allowed-class"), []string{"/validate-namespace"}},
		{"a label beside the misspelled key", governed, `{"op":"add","path":"/metadata/labels/team","value":"a"}`, nil},
		{"a Namespace's default class", governed, annotate(defaultClass), []string{"/validate-namespace"}},
		{"the same default class", governed, annotate(defaultClass), nil},
	} {
		seen.take()
		// With a resourceVersion, the API server does not first try the patch on a stale cached object.
		patch := fmt.Appendf(nil, `[{"op":"replace","path":"/metadata/resourceVersion","value":%q},%s]`, tt.object.GetResourceVersion(), tt.patch)
		if err := root.Patch(t.Context(), tt.object, client.RawPatch(types.JSONPatchType, patch)); err != nil {
			t.Fatalf("%s: %v", tt.name, err)
		}
		if diff := cmp.Diff(tt.want, seen.take()); diff != "" {
			t.Errorf("%s: reviews (-want +got):\n%s", tt.name, diff)
		}
	}
}

func withBinaryAffinity(pod *corev1.Pod) *corev1.Pod {
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, "affinity.cozystack.io/binary", `{"prefer_with_tag":["web"]}`)
	return pod
}

func namespaceOf(test string) string {
	if test == "kube-system" || test == releaseNamespace {
		return test
	}
	return "scope-" + test
}

// ensureNamespace creates the namespace with the labels, or adds them to an existing one until the
// test ends.
func ensureNamespace(t *testing.T, c client.Client, name string, labels map[string]string) {
	t.Helper()
	created := namespace(name, labels)
	err := c.Create(t.Context(), created)
	if err == nil {
		return
	}
	if err := c.Get(t.Context(), client.ObjectKey{Name: name}, created); err != nil {
		t.Fatal(err)
	}
	before := created.DeepCopy()
	for key, value := range labels {
		metav1.SetMetaDataLabel(&created.ObjectMeta, key, value)
	}
	if err := c.Update(t.Context(), created); err != nil {
		t.Fatal(err)
	}
	before.ResourceVersion = created.ResourceVersion
	t.Cleanup(func() {
		if err := c.Patch(context.Background(), before, client.MergeFrom(created)); err != nil {
			t.Error(err)
		}
	})
}

func newPod(namespace string, mirrored bool) *corev1.Pod {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "p-", Namespace: namespace},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "i"}}},
	}
	if mirrored {
		pod.Annotations = map[string]string{mirror: "x"}
		pod.Spec.NodeName = "n1"
	}
	return pod
}
