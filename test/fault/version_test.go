package fault_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kruntime "k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/controlplane"
	"github.com/cozystack/affinityclass/test/platform"
)

// version is one of the product: what its chart renders, and the files of its image.
type version struct {
	objects []*unstructured.Unstructured
	root    string
}

// versionOf is the release in the folder that a variable names, as make release writes it; without
// one, the chart and the program of this tree.
func versionOf(t *testing.T, variable string) *version {
	t.Helper()
	v, folder := &version{root: t.TempDir()}, os.Getenv(variable)
	do(t, func() (err error) {
		if folder == "" {
			t.Logf("%s names no release: this tree stands for it; make test-upgrade takes two real ones", variable)
			program, unbuilt := controlplane.Binary(platform.Server)
			v.objects, err = platform.Rendered(t.Context(), nil)
			return errors.Join(err, unbuilt, os.Symlink(program, filepath.Join(v.root, platform.Server)))
		}
		charts, _ := filepath.Glob(filepath.Join(folder, platform.Server+"-*.tgz"))
		if len(charts) != 1 {
			return fmt.Errorf("%s has %d charts of the server", folder, len(charts))
		}
		v.objects, err = platform.RenderedChart(t.Context(), charts[0], nil)
		return errors.Join(err, unpack(filepath.Join(folder, "oci"), "index.json", v.root))
	})
	return v
}

// unpack follows a file of an OCI layout to its first image for this machine, which is the
// server's, and writes its layers to a folder.
func unpack(layout, file, into string) error {
	var found struct {
		Manifests, Layers []struct {
			Digest   string
			Platform struct{ Architecture string }
		}
	}
	text, err := os.ReadFile(filepath.Join(layout, file))
	if err := errors.Join(err, json.Unmarshal(text, &found)); err != nil {
		return err
	}
	blob := func(digest string) string { return "blobs/" + strings.Replace(digest, ":", "/", 1) }
	for _, next := range found.Manifests {
		if of := next.Platform.Architecture; of == "" || of == runtime.GOARCH {
			return unpack(layout, blob(next.Digest), into)
		}
	}
	for _, layer := range found.Layers {
		err = errors.Join(err, exec.Command("tar", "-xf", filepath.Join(layout, blob(layer.Digest)), "-C", into).Run())
	}
	return err
}

// install stands in for helm upgrade, by which no webhook could be pointed at loopback: it applies
// what the chart renders, and deletes what the one before alone has, but for CRDs.
func (v *version) install(t *testing.T, before *version) {
	t.Helper()
	for _, object := range v.objects {
		switch kind := object.GroupVersionKind(); {
		case kind.Group == "cert-manager.io", kind.Kind == "Deployment":
		case strings.HasSuffix(kind.Kind, "WebhookConfiguration"):
			do(t, func() error { return world.Point(t.Context(), service.url, object.DeepCopy()) })
		default:
			do(t, func() error { return world.Apply(t.Context(), object.DeepCopy()) })
		}
	}
	for _, object := range before.objects {
		if v.find(object.GetKind(), object.GetName()) == nil && object.GetKind() != "CustomResourceDefinition" {
			do(t, func() error { return client.IgnoreNotFound(world.Client.Delete(t.Context(), object)) })
		}
	}
}

func (v *version) find(kind, name string) map[string]any {
	for _, object := range v.objects {
		if object.GetKind() == kind && object.GetName() == name {
			return object.Object
		}
	}
	return nil
}

// run stands in for a kubelet: it starts the command of the Deployment from the image's files, with
// its arguments, ConfigMaps and memory. Ports, certificate and credentials are the test's.
func (v *version) run(t *testing.T, name string) server {
	t.Helper()
	var deployment appsv1.Deployment
	do(t, func() error {
		return kruntime.DefaultUnstructuredConverter.FromUnstructured(v.find("Deployment", platform.Server), &deployment)
	})
	pod := &deployment.Spec.Template.Spec
	container := &pod.Containers[0]
	v.mount(t, pod)
	for i, arg := range container.Args {
		container.Args[i] = strings.Replace(arg, "=/", "="+v.root+"/", 1)
	}
	s, process := another(t, name, platform.Options{Env: []string{fmt.Sprint("MEMORY_LIMIT=", container.Resources.Limits.Memory().Value())}})
	process.Path, process.Args = filepath.Join(v.root, container.Command[0]), append(container.Args, process.Args...)
	do(t, func() error { return cp.Run(t.Context(), process) })
	return s
}

func (v *version) mount(t *testing.T, pod *corev1.PodSpec) {
	t.Helper()
	for _, mount := range pod.Containers[0].VolumeMounts {
		volume := pod.Volumes[slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })]
		if volume.ConfigMap == nil {
			continue
		}
		folder := filepath.Join(v.root, mount.MountPath)
		for file, text := range v.find("ConfigMap", volume.ConfigMap.Name)["data"].(map[string]any) {
			do(t, func() error {
				return errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(filepath.Join(folder, file), []byte(text.(string)), 0o600))
			})
		}
	}
}
