package cozystack

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

func application(kind, namespace, name, spec string) *unstructured.Unstructured {
	return object(`{apiVersion: %s, kind: %s, metadata: {namespace: %s, name: %s}, spec: %s}`, appsAPIVersion, kind, namespace, name, spec)
}

// createTenant creates a Tenant through the aggregated API, and waits until Pods can be created in
// the namespace that its chart creates.
func createTenant(t *testing.T, parent, name, namespace, spec string) {
	t.Helper()
	objects.Must(t, world.Client.Create(t.Context(), application("Tenant", parent, name, spec)))
	harness.Eventually(t, func() error {
		return world.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: "default"}, &corev1.ServiceAccount{})
	})
	waitUntilReady(t, parent, "tenant-"+name)
}

func waitUntilReady(t *testing.T, namespace, release string) {
	t.Helper()
	objects.Must(t, kubectl(t.Context(), "wait", "--for=condition=Ready", "--timeout=2m", "--namespace", namespace, "helmrelease/"+release))
}

func update(t *testing.T, app *unstructured.Unstructured) {
	t.Helper()
	harness.Eventually(t, func() error { return world.Client.Update(t.Context(), app.DeepCopy()) })
}

// expectPodsIn waits for the Pods with the label app=name, and checks that each one requires the
// zone and runs there.
func expectPodsIn(t *testing.T, zone, namespace, name string, count int) {
	t.Helper()
	var pods corev1.PodList
	harness.Eventually(t, func() error {
		objects.Must(t, world.Client.List(t.Context(), &pods, client.InNamespace(namespace), client.MatchingLabels{"app": name}))
		if len(pods.Items) != count || slices.ContainsFunc(pods.Items, func(p corev1.Pod) bool { return p.Spec.NodeName == "" }) {
			return fmt.Errorf("%s has %d Pods, want %d scheduled ones", name, len(pods.Items), count)
		}
		return nil
	})
	for _, pod := range pods.Items {
		if pod.Spec.NodeName != zone || pod.Spec.NodeSelector["zone"] != zone {
			t.Errorf("Pod %s has the selector %v and runs on %s, want %s", pod.Name, pod.Spec.NodeSelector, pod.Spec.NodeName, zone)
		}
	}
}

// tryPod dry-runs a Pod that selects a zone and belongs to no application.
func tryPod(t *testing.T, namespace, zone string) error {
	return world.Client.Create(t.Context(), object(`{apiVersion: v1, kind: Pod, metadata: {namespace: %s, name: probe},
		spec: {nodeSelector: {zone: %s}, containers: [{name: c, image: i}]}}`, namespace, zone), client.DryRunAll)
}

func expectCode(t *testing.T, what string, err error, code int32) {
	t.Helper()
	if status, ok := errors.AsType[*apierrors.StatusError](err); !ok || status.Status().Code != code {
		t.Errorf("%s: got %v, want status %d", what, err, code)
	}
}

func TestApplication_PodsRunInItsClass(t *testing.T) {
	const namespace = "tenant-acme"
	createTenant(t, "tenant-root", "acme", namespace, `{defaultAffinityClass: dc1}`)
	objects.Must(t, world.Client.Create(t.Context(), application("Redis", namespace, "plain", `{}`)))
	objects.Must(t, world.Client.Create(t.Context(), application("Redis", namespace, "named", `{affinityClass: dc2}`)))

	t.Run("the tenant's default", func(t *testing.T) { expectPodsIn(t, "dc1", namespace, "redis-plain", 2) })
	t.Run("spec.affinityClass", func(t *testing.T) { expectPodsIn(t, "dc2", namespace, "redis-named", 2) })

	t.Run("Pods with only application labels", func(t *testing.T) {
		// Like a worker VM, this has no owner and no Flux label, and only its template is labelled.
		objects.Must(t, world.Client.Create(t.Context(), object(`{apiVersion: apps/v1, kind: Deployment, metadata: {namespace: %s, name: worker},
			spec: {selector: {matchLabels: {app: worker}}, template: {spec: {containers: [{name: c, image: i}]}, metadata: {labels: {app: worker,
			apps.cozystack.io/application.group: %s, apps.cozystack.io/application.kind: Redis, apps.cozystack.io/application.name: named}}}}}`,
			namespace, appsGroup)))
		expectPodsIn(t, "dc2", namespace, "worker", 1)
	})

	t.Run("a cleanup hook", func(t *testing.T) {
		waitUntilReady(t, namespace, "redis-named")
		objects.Must(t, world.Client.Delete(t.Context(), application("Redis", namespace, "named", `{}`)))
		expectPodsIn(t, "dc2", namespace, "redis-named-cleanup", 1)
		objects.Must(t, kubectl(t.Context(), "wait", "--for=delete", "--timeout=2m", "--namespace", namespace, "helmrelease/redis-named"))
	})

	t.Run("an update that rebuilds the release keeps its class", func(t *testing.T) {
		update(t, application("Tenant", "tenant-root", "acme", `{defaultAffinityClass: dc2}`))
		harness.Holds(t, "the server has cached the new default", func() bool { return apierrors.IsForbidden(tryPod(t, namespace, "dc1")) })
		update(t, application("Redis", namespace, "plain", `{size: 2Gi}`))
		release := helmRelease(namespace, "redis-plain")
		objects.Must(t, world.Client.Get(t.Context(), client.ObjectKeyFromObject(release), release))
		if class := release.GetLabels()[policy.ClassLabel]; class != "dc1" {
			t.Errorf("the release has the class %q, want dc1", class)
		}
	})
}

func TestWebhookPort_ServesOnlyApplicationsWithoutCertificate(t *testing.T) {
	err := world.Client.Create(t.Context(), application("Tenant", "tenant-root", "greedy", `{allowedAffinityClasses: [dc3]}`))
	expectCode(t, "a Tenant with a class that the root does not allow", err, http.StatusForbidden)
	err = world.Client.Create(t.Context(), application("Redis", "tenant-root", "greedy", `{affinityClass: dc3}`))
	expectCode(t, "an application with that class", err, http.StatusForbidden)
	for _, path := range []string{"/mutate-pod", "/validate-pod", "/validate-helmrelease"} {
		expectCode(t, path, callWebhook(t.Context(), path, &admissionv1.AdmissionRequest{}), http.StatusUnauthorized)
	}
}

func TestTenant_DeletionWithChildren(t *testing.T) {
	createTenant(t, "tenant-root", "parent", "tenant-parent", `{}`)
	createTenant(t, "tenant-parent", "child", "tenant-parent-child", `{}`)
	objects.Must(t, world.Client.Delete(t.Context(), application("Tenant", "tenant-root", "parent", `{}`)))
}

func TestNamespaceAffinity_ReadableByTenantRoles(t *testing.T) {
	for _, user := range []string{"tenant", "viewer"} {
		config, err := cp.ConfigFor(user)
		objects.Must(t, err)
		reader, err := client.New(config, client.Options{})
		objects.Must(t, err)
		harness.Eventually(t, func() error {
			var list v1alpha1.NamespaceAffinityList
			if err := reader.List(t.Context(), &list, client.InNamespace("tenant-root")); err != nil {
				return err
			}
			if len(list.Items) != 1 || !slices.Equal(list.Items[0].Status.AllowedClasses, []string{"dc1", "dc2"}) {
				return fmt.Errorf("%s reads %+v, want the root's allowed classes", user, list.Items)
			}
			return nil
		})
	}
}

// The profile reads Tenants from HelmReleases, which Cozystack's tenants may not read.
func TestClasses_ShowsTenantItsAllowedClasses(t *testing.T) {
	kubeconfig, err := world.Kubeconfig("tenant", "tenant", "system:authenticated")
	objects.Must(t, err)
	harness.Eventually(t, func() error {
		out, err := execute(t.Context(), "affinityctl", "classes", "--namespace", "tenant-root", "--output", "json", "--kubeconfig", kubeconfig,
			"--cache-dir", t.TempDir())
		if err != nil {
			return err
		}
		var report struct{ Namespace struct{ Allowed []string } }
		objects.Must(t, json.Unmarshal([]byte(out), &report))
		if !slices.Equal(report.Namespace.Allowed, []string{"dc1", "dc2"}) {
			return fmt.Errorf("got %s, want the root's allowed classes", out)
		}
		return nil
	})
}

func TestNamespaceLabels_PlatformAccountsMaySetThem(t *testing.T) {
	objects.Must(t, cp.CreateNamespace(t.Context(), "cozy-system", nil))
	for user, allowed := range map[string]bool{
		"system:serviceaccount:cozy-system:cozystack":           true,
		"system:serviceaccount:kube-system:cozy-system-labeler": true,
		"other-labeler": false,
	} {
		err := kubectl(t.Context(), "label", "namespace", "cozy-system", "cozystack.io/system=true", "--dry-run=server", "--as", user)
		if (err == nil) != allowed {
			t.Errorf("%s: got %v, want allowed=%t", user, err, allowed)
		}
	}
}

func TestTenantSource_FindsRootAndDeletions(t *testing.T) {
	for _, source := range []string{"tenants", "helmreleases"} { // the last restores the profile
		t.Run(source, func(t *testing.T) {
			objects.Must(t, cp.Terminate(platform.Server))
			objects.Must(t, install(t.Context(), "server.tenantSource="+source))
			objects.Must(t, tryPod(t, "tenant-root", "dc1"))
			expectCode(t, "a Pod outside the root's classes", tryPod(t, "tenant-root", "dc3"), http.StatusForbidden)

			// The child's release is suspended, so its namespace outlives it.
			parent, child := "tenant-"+source, "tenant-"+source+"-child"
			createTenant(t, "tenant-root", source, parent, `{}`)
			createTenant(t, parent, "child", child, `{defaultAffinityClass: dc1}`)
			objects.Must(t, kubectl(t.Context(), "patch", "--namespace", parent, "helmrelease/tenant-child", "--type=merge", "--patch", `{"spec":{"suspend":true}}`))
			harness.Holds(t, "the server has cached the child's default", func() bool { return tryPod(t, child, "dc2") != nil })
			objects.Must(t, tryPod(t, child, "dc1"))

			api.betweenWatches(func() {
				objects.Must(t, world.Client.Delete(t.Context(), helmRelease(parent, "tenant-child")))
				harness.Holds(t, "the release is gone", func() bool {
					release := helmRelease(parent, "tenant-child")
					return apierrors.IsNotFound(world.Client.Get(t.Context(), client.ObjectKeyFromObject(release), release))
				})
			})
			harness.Holds(t, "no class is allowed without the Tenant", func() bool { return apierrors.IsForbidden(tryPod(t, child, "dc1")) })
		})
	}
}
