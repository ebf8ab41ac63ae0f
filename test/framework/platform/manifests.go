package platform

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// Manifests returns the objects in the YAML files of a repository directory, in file order. It
// skips kustomization.yaml.
func Manifests(dir string) ([]*unstructured.Unstructured, error) {
	root, err := controlplane.Root()
	if err != nil {
		return nil, err
	}
	files, err := filepath.Glob(filepath.Join(root, dir, "*.yaml"))
	if err != nil || len(files) == 0 {
		return nil, fmt.Errorf("no manifests in %s: %w", dir, err)
	}
	var objects []*unstructured.Unstructured
	for _, file := range files {
		if filepath.Base(file) == "kustomization.yaml" {
			continue
		}
		found, err := readManifest(file)
		if err != nil {
			return nil, err
		}
		objects = append(objects, found...)
	}
	return objects, nil
}

func readManifest(file string) ([]*unstructured.Unstructured, error) {
	in, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return decodeObjects(file, in)
}

func decodeObjects(name string, in io.Reader) ([]*unstructured.Unstructured, error) {
	decoder := yaml.NewYAMLOrJSONDecoder(in, 4096)
	var objects []*unstructured.Unstructured
	for {
		object := &unstructured.Unstructured{}
		err := decoder.Decode(object)
		switch {
		case errors.Is(err, io.EOF):
			return objects, nil
		case err != nil:
			return nil, fmt.Errorf("read %s: %w", name, err)
		case len(object.Object) > 0:
			objects = append(objects, object)
		}
	}
}

// Apply applies objects server-side, as an administrator.
func (p *Platform) Apply(ctx context.Context, objects ...*unstructured.Unstructured) error {
	for _, object := range objects {
		err := p.Client.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("platform"), client.ForceOwnership)
		if err != nil {
			return fmt.Errorf("apply %s %s: %w", object.GetKind(), object.GetName(), err)
		}
	}
	return nil
}

// loopback is the name of a Service that resolves to 127.0.0.1. The API server calls a Service over
// HTTP/1.1, as in a real cluster, but would call a loopback URL over HTTP/2. See k8s.io/apiserver,
// pkg/util/webhook/client.go.
const loopback = "loopback"

func loopbackService() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Service", "metadata": map[string]any{"namespace": Namespace, "name": loopback},
		"spec": map[string]any{"type": "ExternalName", "externalName": "127.0.0.1"},
	}}
}

// redirectWebhooks points every webhook of a configuration at the loopback port of url, keeping its
// path.
func redirectWebhooks(object *unstructured.Unstructured, url string, ca []byte) error {
	address, err := netip.ParseAddrPort(strings.TrimPrefix(url, "https://"))
	if err != nil {
		return err
	}
	hooks, _, err := unstructured.NestedSlice(object.Object, "webhooks")
	if err != nil {
		return err
	}
	for _, hook := range hooks {
		content := hook.(map[string]any)
		path, _, err := unstructured.NestedString(content, "clientConfig", "service", "path")
		if err != nil {
			return err
		}
		service := map[string]any{"namespace": Namespace, "name": loopback, "port": int64(address.Port()), "path": path}
		content["clientConfig"] = map[string]any{"service": service, "caBundle": base64.StdEncoding.EncodeToString(ca)}
	}
	return unstructured.SetNestedSlice(object.Object, hooks, "webhooks")
}

const waitTimeout = 60 * time.Second

// waitForCRDs waits until the API server serves AffinityClasses.
func (p *Platform) waitForCRDs(ctx context.Context) error {
	return wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, waitTimeout, true, func(ctx context.Context) (bool, error) {
		return p.Client.List(ctx, &v1alpha1.AffinityClassList{}) == nil, nil
	})
}

// Enforced waits until the API server calls the validating webhook, which it learns about through
// a watch. The probe is a dry run of a Pod with a malformed binary-affinity annotation.
func (p *Platform) Enforced(ctx context.Context) error {
	const name = "enforced-probe"
	err := p.ControlPlane.CreateNamespace(ctx, name, map[string]string{"affinity.cozystack.io/enforce": "deny"})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return err
	}
	probe := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: name, Annotations: map[string]string{binaryaffinity.Annotation: "malformed"}},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "i"}}},
	}
	var last error
	err = wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, waitTimeout, true, func(ctx context.Context) (bool, error) {
		last = p.Client.Create(ctx, probe.DeepCopy(), client.DryRunAll)
		return last != nil && strings.Contains(last.Error(), "admission webhook") && strings.Contains(last.Error(), binaryaffinity.Annotation), nil
	})
	if err != nil {
		return fmt.Errorf("wait for the webhook to deny the probe Pod: %w", errors.Join(err, last))
	}
	return nil
}
