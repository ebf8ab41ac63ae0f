package fault_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/time/rate"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	kruntime "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// Both versions are the current binary and chart, so this tests a rolling restart. It proves
// nothing about compatibility between versions.
func TestRollout_RestartOfSameVersion(t *testing.T) {
	testRollout(t, currentVersion(t), currentVersion(t))
}

// `make test-upgrade` builds two releases and runs this test.
func TestRollout_UpgradeAndRollback(t *testing.T) {
	older, newer := os.Getenv("AFFINITYCLASS_RELEASE_BEFORE"), os.Getenv("AFFINITYCLASS_RELEASE")
	if older == "" && newer == "" {
		t.Skip("AFFINITYCLASS_RELEASE_BEFORE and AFFINITYCLASS_RELEASE are not set; run make test-upgrade")
	}

	testRollout(t, loadRelease(t, older), loadRelease(t, newer))
}

// testRollout rolls two replicas from older to newer and back. Like the chart's Deployment, it
// starts a new replica before it stops an old one. Meanwhile about 50 good and 5 bad Pods are
// submitted per second. No good Pod may fail, and no stored object may change. In a namespace
// without labels, no Pod may miss the class that it names.
func testRollout(t *testing.T, older, newer *version) {
	running, started := []server{mainServer()}, 0
	roll := func(to *version, between func()) {
		for range 2 {
			started++
			next := to.run(t, fmt.Sprint("rolled-", started))
			service.add(next.name, next.URL)
			if running = append(running, next); len(running) > 2 {
				between()
				stopReplicas(t, running[0])
				running = running[1:]
			}
			between()
		}
	}
	mainObjects, err := platform.Rendered(t.Context(), nil)
	objects.Must(t, err)
	mainVersion := &version{objects: mainObjects}
	defer func() { // Restore the main server for later tests.
		mainVersion.install(t, &version{objects: slices.Concat(older.objects, newer.objects)})
		objects.Must(t, cp.Restart(t.Context(), platform.Server))
		service.remove(platform.Server)
		service.add(platform.Server, installed.URL)
		stopReplicas(t, slices.DeleteFunc(running, func(s server) bool { return s.name == platform.Server })...)
	}()
	older.install(t, mainVersion)
	roll(older, func() {})

	cached, kept := createTenantApp(t)
	daemonSets, syncDaemonSets := createDaemonSets(t)
	kept = append(kept, daemonSets...)
	before := readStoredState(t, kept)
	naming := createNamingProbes(t)
	pace := rate.NewLimiter(55, 10)
	creates, began := startLoadWithMix(t, typicalMix, slices.Repeat([]podSender{rateLimited(pace, createSender(cached))}, 8)...), time.Now()
	for _, step := range [][2]*version{{older, newer}, {newer, older}} {
		podstream.Check(t, podstream.During(installed.Client, naming, 100*time.Millisecond, func() {
			step[1].install(t, step[0])
			roll(step[1], func() {
				creates.waitForMore(t, 25, good, admitted)
				syncDaemonSets()
			})
		}), nil)
		if diff := cmp.Diff(before, readStoredState(t, kept)); diff != "" {
			t.Errorf("before (-) and after (+):\n%s", diff)
		}
	}
	creates.stop()
	t.Logf("%.0f Pods created a second", float64(creates.count(good, admitted))/time.Since(began).Seconds())
	creates.checkInvariants(t)
	creates.checkOccurred(t, bad, denied(http.StatusForbidden))
	creates.checkStoredPods(t, cached)
}

func stopReplicas(t *testing.T, replicas ...server) {
	t.Helper()
	for _, s := range replicas {
		service.remove(s.name)
		objects.Must(t, cp.Terminate(s.name))
	}
}

// createTenantApp creates a tenant's app and returns it with one object of each policy kind.
func createTenantApp(t *testing.T) (app, []client.Object) {
	t.Helper()
	tenant := createTenant(t, "upgraded", "dc1")
	exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "upgraded"}, Spec: v1alpha1.AffinityExemptionSpec{
		Usernames: []string{"system:serviceaccount:platform:importer"}, Namespaces: []string{"tenant-upgraded"}, Reason: "imports disks"}}
	mustCreate(t, exemption)

	// With injection, a bad Pod would get its class instead of a denial.
	noInjection := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"labels":{%q:"false"}}}`, policy.InjectLabel))
	objects.Must(t, installed.Client.Patch(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "tenant-upgraded"}}, noInjection))

	cached := createApp(t, "tenant-upgraded", "known")
	return cached, []client.Object{newClass("dc1"), tenant, exemption, cached.release()}
}

// createNamingProbes returns a valid and a violating Pod that name their class in a namespace without labels, once the
// server injects it.
func createNamingProbes(t *testing.T) []podstream.Probe {
	t.Helper()
	class := objects.Class("stream", map[string]string{corev1.LabelOSStable: "linux"})
	mustCreate(t, class)
	t.Cleanup(func() { objects.Must(t, installed.Client.Delete(context.WithoutCancel(t.Context()), class)) })

	namespace := createNamespace(t, "upgraded-unlabelled", nil)
	probes := []podstream.Probe{podstream.Naming(namespace), podstream.Contradicting(namespace)}
	podstream.WaitUntilEnforced(t, installed.Client, probes)
	return probes
}

// createDaemonSets creates a DaemonSet with a class and one without, in a restricted namespace with injection. sync
// writes their unchanged manifests again several times.
func createDaemonSets(t *testing.T) (sets []client.Object, sync func()) {
	t.Helper()
	const namespace = "upgraded-daemonsets"
	mustCreate(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		Name:        namespace,
		Labels:      map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"},
		Annotations: map[string]string{policy.AllowedClassesAnnotation: "dc1"},
	}})

	for name, annotations := range map[string]map[string]string{"plain": nil, "named": {policy.ClassAnnotation: "dc1"}} {
		set := &appsv1.DaemonSet{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Annotations: annotations}}
		set.Spec.Template.Labels = map[string]string{"app": name}
		set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "main", Image: "app"}}
		set.Spec.Selector = &metav1.LabelSelector{MatchLabels: set.Spec.Template.Labels}
		mustCreate(t, set.DeepCopy())
		t.Cleanup(func() { objects.Must(t, installed.Client.Delete(context.WithoutCancel(t.Context()), set)) })
		sets = append(sets, set)
	}

	return sets, func() {
		for _, set := range slices.Repeat(sets, 3) {
			objects.Must(t, installed.Client.Update(t.Context(), set.DeepCopyObject().(client.Object)))
		}
	}
}

// readStoredState returns the identity, metadata and spec of each object, but not its status.
func readStoredState(t *testing.T, wanted []client.Object) (all []any) {
	t.Helper()
	for _, object := range wanted {
		stored := &unstructured.Unstructured{}
		kind, err := installed.Client.GroupVersionKindFor(object)
		objects.Must(t, err)
		stored.SetGroupVersionKind(kind)
		objects.Must(t, installed.Client.Get(t.Context(), client.ObjectKeyFromObject(object), stored))
		all = append(all, stored.GetUID(), stored.GetGeneration(), stored.GetLabels(), stored.GetAnnotations(), stored.Object["spec"])
	}
	return all
}

// version is one version of the product: the objects that its chart renders, and the root
// directory of its image.
type version struct {
	objects []*unstructured.Unstructured
	root    string
}

// currentVersion returns the default installation and the server binary of this source tree.
func currentVersion(t *testing.T) *version {
	t.Helper()
	v := &version{root: t.TempDir()}
	program, err := controlplane.Binary(platform.Server)
	objects.Must(t, err)
	objects.Must(t, os.Symlink(program, filepath.Join(v.root, platform.Server)))

	v.objects, err = platform.Rendered(t.Context(), nil)
	objects.Must(t, err)
	return v
}

// loadRelease returns the version in a directory that `make release` wrote.
func loadRelease(t *testing.T, folder string) *version {
	t.Helper()
	charts, _ := filepath.Glob(filepath.Join(folder, platform.Server+"-*.tgz"))
	if len(charts) != 1 {
		t.Fatalf("release directory %q has %d server charts, want 1", folder, len(charts))
	}
	rendered, err := platform.RenderedChart(t.Context(), charts[0], nil)
	objects.Must(t, err)

	v := &version{root: t.TempDir(), objects: rendered}
	objects.Must(t, unpack(filepath.Join(folder, "oci"), "index.json", v.root))
	return v
}

// unpack follows an OCI index to the first image for this architecture, which is the server's,
// and extracts its layers into a directory.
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

// install stands in for helm upgrade, which could not point the webhooks at loopback. It applies
// the rendered objects and deletes those that only the previous version has, except CRDs.
func (v *version) install(t *testing.T, before *version) {
	t.Helper()
	for _, object := range v.objects {
		switch kind := object.GroupVersionKind(); {
		case kind.Group == "cert-manager.io", kind.Kind == "Deployment":
		case strings.HasSuffix(kind.Kind, "WebhookConfiguration"):
			objects.Must(t, installed.Point(t.Context(), service.url, object.DeepCopy()))
		default:
			objects.Must(t, installed.Apply(t.Context(), object.DeepCopy()))
		}
	}
	for _, object := range before.objects {
		if v.find(object.GetKind(), object.GetName()) == nil && object.GetKind() != "CustomResourceDefinition" {
			objects.Must(t, client.IgnoreNotFound(installed.Client.Delete(t.Context(), object)))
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

// run stands in for a kubelet. It starts the Deployment's command from the image's files, with
// its arguments, ConfigMaps and memory limit. The test supplies ports, certificate and credentials.
func (v *version) run(t *testing.T, name string) server {
	t.Helper()
	var deployment appsv1.Deployment
	objects.Must(t, kruntime.DefaultUnstructuredConverter.FromUnstructured(v.find("Deployment", platform.Server), &deployment))
	pod := &deployment.Spec.Template.Spec
	container := &pod.Containers[0]
	v.mount(t, pod)
	for i, arg := range container.Args {
		container.Args[i] = strings.Replace(arg, "=/", "="+v.root+"/", 1)
	}
	s := server{*installed, name}
	process, err := s.LocalProcess(name)
	objects.Must(t, err)
	t.Cleanup(func() { _ = cp.Kill(name) }) // Kill fails if the process was never started.
	process.Env = append(process.Env, fmt.Sprint("MEMORY_LIMIT=", container.Resources.Limits.Memory().Value()))
	process.Path, process.Args = filepath.Join(v.root, container.Command[0]), append(container.Args, process.Args...)
	objects.Must(t, cp.Run(t.Context(), process))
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
			objects.Must(t, errors.Join(os.MkdirAll(folder, 0o700), os.WriteFile(filepath.Join(folder, file), []byte(text.(string)), 0o600)))
		}
	}
}
