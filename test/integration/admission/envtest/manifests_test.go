package envtest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// decodeObjects decodes every document of a YAML stream.
func decodeObjects(stream []byte) ([]*unstructured.Unstructured, error) {
	decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(stream), 4096)
	var all []*unstructured.Unstructured
	for {
		o := &unstructured.Unstructured{}
		err := decoder.Decode(&o.Object)
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return nil, fmt.Errorf("decode document %d: %w", len(all)+1, err)
		}
		if len(o.Object) > 0 {
			all = append(all, o)
		}
	}
}

// defaultManifests returns the objects of config/default, built with kubectl kustomize.
func defaultManifests(t *testing.T) []*unstructured.Unstructured {
	t.Helper()
	var problems bytes.Buffer
	command := exec.CommandContext(t.Context(), programPath(t, "kubectl"), "kustomize", filepath.Join(root, "config", "default"))
	command.Stderr = &problems
	stream, err := command.Output()
	if err != nil {
		t.Fatalf("build config/default: %v\n%s", err, &problems)
	}
	all, err := decodeObjects(stream)
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// The API server compiles the CEL expressions and validates every field, so this test catches typos
// in the chart. It skips cert-manager's kinds, which are not installed.
func TestDefaultManifests_AreAccepted(t *testing.T) {
	c := adminClient(t)
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "affinity-system"}}
	if err := c.Create(t.Context(), namespace); err != nil {
		t.Fatal(err)
	}
	kinds := map[string]int{}
	for _, o := range defaultManifests(t) {
		if o.GroupVersionKind().Group == "cert-manager.io" {
			continue
		}
		kinds[o.GetKind()]++
		err := c.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(o),
			client.FieldOwner("test"), client.ForceOwnership, client.DryRunAll)
		if err != nil {
			t.Errorf("apply %s %s: %v", o.GetKind(), o.GetName(), err)
		}
	}
	want := map[string]int{
		"ClusterRole": 6, "ClusterRoleBinding": 3, "ConfigMap": 2, "CustomResourceDefinition": 4, "Deployment": 1,
		"MutatingWebhookConfiguration": 2, "Namespace": 1, "PodDisruptionBudget": 1, "ResourceQuota": 1, "Role": 3, "RoleBinding": 3,
		"Service": 1, "ServiceAccount": 1, "ValidatingAdmissionPolicy": 12, "ValidatingAdmissionPolicyBinding": 14,
		"ValidatingWebhookConfiguration": 1,
	}
	if diff := cmp.Diff(want, kinds); diff != "" {
		t.Errorf("kinds of the installation (-want +got):\n%s", diff)
	}
}
