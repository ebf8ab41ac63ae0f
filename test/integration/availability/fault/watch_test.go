package fault_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// failResource makes all requests for one resource fail with 503.
func (f *apiProxy) failResource(resource string) {
	f.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.Path+"/", "/"+resource+"/") {
			return false
		}
		writeStatus(w, http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable)
		return true
	})
}

// affinity_watch_age_seconds must single out the resource whose watch has stopped. The watch of the Namespaces stands for
// the connection, so without it the other watches pause, and the replica is not ready.
func TestWatch_StoppedWatchShowsInMetrics(t *testing.T) {
	t.Parallel()
	f := newAPIProxy(t)
	s := startReplica(t, "stopped", f.options(t))
	resources := []string{"affinityclasses", "affinityexemptions", "tenants", "helmreleases"}
	older := func(than, resource string) error {
		series := s.scrape(t)
		age := func(of string) float64 { return series[fmt.Sprintf(`affinity_watch_age_seconds{resource=%q}`, of)] }
		if age(resource) <= age(than) || age(than) == 0 {
			return fmt.Errorf("%s are %v s old, and %s %v s", resource, age(resource), than, age(than))
		}
		return nil
	}
	for i, resource := range resources {
		f.failResource(resource)
		f.CloseClientConnections()
		for _, other := range slices.Concat(resources[:i], resources[i+1:], []string{"namespaces"}) { // This includes the previous resource, which must recover.
			harness.Eventually(t, func() error { return older(other, resource) })
		}
	}

	f.failResource("namespaces")
	f.CloseClientConnections()
	harness.Holds(t, "the replica is not ready", func() bool {
		code, _ := s.probe(t, "/readyz/connection")
		return code == http.StatusInternalServerError
	})
}

// A restarted replica keeps its address, so it can get requests before it is ready. It must not
// treat unread Tenants as no restriction.
func TestStartup_UnreadTenantsAllowNoClass(t *testing.T) {
	t.Parallel()
	t.Run("Tenants are unavailable", func(t *testing.T) { testWithoutTenants(t, "unread", func(f *apiProxy) { f.failResource("tenants") }) })
	t.Run("the API server is starting", func(t *testing.T) { testWithoutTenants(t, "unserved", (*apiProxy).simulateStartup) })
}

// simulateStartup imitates an API server that is not ready and does not serve Tenants yet.
func (f *apiProxy) simulateStartup() {
	f.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.URL.Path == "/readyz":
			writeStatus(w, http.StatusInternalServerError, metav1.StatusReasonInternalError)
		case r.URL.Path == "/apis":
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"kind":"APIGroupList","apiVersion":"v1","groups":[]}`)
		case strings.HasPrefix(r.URL.Path, "/apis/apps.cozystack.io"):
			http.NotFound(w, r)
		default:
			return false
		}
		return true
	})
}

func testWithoutTenants(t *testing.T, name string, hide func(*apiProxy)) {
	t.Helper()
	namespace := "tenant-" + createTenant(t, name, "dc1").Name // Only its name links the namespace to the Tenant.
	f := newAPIProxy(t)
	hide(f)
	s, process := prepareReplica(t, name, f.options(t))
	process.Ready = controlplane.HTTPReady(s.Probes+"/readyz?exclude=classes", cp.CA())
	objects.Must(t, cp.Run(t.Context(), process))
	stray := newPod(namespace, "stray-")
	if err := checkResponse(reviewPod(t, s.URL, stray), http.StatusServiceUnavailable, "could not be read now"); err != nil {
		t.Error(err)
	}
	f.intercept(nil)
	harness.Eventually(t, func() error {
		return checkResponse(reviewPod(t, s.URL, stray), http.StatusForbidden, "FenceBroken")
	})
}

// A server whose watches are stalled has not seen a new class or release. It must still admit
// the Pods that satisfy that class.
func TestWatch_StalledWhileClassAndReleaseAreCreated(t *testing.T) {
	f := newAPIProxy(t)
	s := startReplica(t, "behind", f.options(t))
	s.requireNoRestart(t)
	namespace := createGovernedNamespace(t, "behind")
	f.watches.shut()

	fresh := newClass("dc-new")
	mustCreate(t, fresh)
	t.Cleanup(func() { _ = installed.Client.Delete(t.Context(), fresh) })
	a := app{namespace: namespace, name: "new", class: fresh.Name}
	mustCreate(t, a.release())
	a = a.withNewReplicaSet(t, "new")
	l := startLoad(t, reviewSender(s.URL, a))
	l.waitUntilHealthy(t)

	l.stop()

	// A deleted class is reported as missing (409), not as violated (403), because denials use
	// live reads.
	a.deleteClass(t, fresh)
	stale := startLoad(t, reviewSender(s.URL, a))
	stale.waitForMore(t, 3, bad, denied(http.StatusConflict))
	stale.stop()
	f.watches.open()
	absent := startLoad(t, reviewSender(s.URL, a))
	absent.waitForMore(t, 3, good, denied(http.StatusConflict))
	absent.stop()
}

// deleteClass deletes a class that the app uses. A class in use cannot be deleted, so the
// release's class label is removed first and restored afterwards.
func (a app) deleteClass(t *testing.T, class client.Object) {
	t.Helper()
	name := func(class string) {
		patch := []byte(`{"metadata":{"labels":{"` + policy.ClassLabel + `":` + class + `}}}`)
		objects.Must(t, installed.Client.Patch(t.Context(), a.release(), client.RawPatch(types.MergePatchType, patch)))
	}
	name("null")
	objects.Must(t, installed.Client.Delete(t.Context(), class))
	harness.Eventually(t, func() error {
		err := installed.Client.Get(t.Context(), client.ObjectKeyFromObject(class), class)
		if !apierrors.IsNotFound(err) {
			return fmt.Errorf("class %s still exists: %v", class.GetName(), err)
		}
		return nil
	})
	name(`"` + class.GetName() + `"`)
}

// The release is deleted in the middle of an owner walk. The verdict must match the objects
// that exist at that time.
func TestOwnerWalk_ReleaseDeletedBetweenReads(t *testing.T) {
	f := newAPIProxy(t)
	s := startReplica(t, "between", f.options(t))
	s.requireNoRestart(t)
	namespace := createTwoClassNamespace(t, "between")
	a := createApp(t, namespace, "doomed")
	s.waitUntilCached(t, a)
	f.watches.shut()
	var deleted atomic.Int32
	f.intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "/helmreleases/doomed") && deleted.Add(1) == 1 {
			if err := installed.Client.Delete(t.Context(), a.release()); err != nil {
				t.Error(err)
			}
		}
		return false
	})

	// The cached walk finds a violation. The live walk that confirms it reads the owner and then
	// finds the release deleted, so no class applies to the Pod.
	got := reviewPod(t, s.URL, a.pod(bad))
	if deleted.Load() == 0 {
		t.Fatal("the release was not read live before a denial")
	}
	if !got.Allowed || got.AuditAnnotations["reason"] != "NoRelease" {
		t.Errorf("got %s, want reason NoRelease", got.body)
	}
	f.intercept(nil)
	f.watches.open()

	// An owner reference has a UID, so recreating the release breaks the chain.
	b := app{namespace: namespace, name: "referred", class: "dc1"}
	release := b.release()
	mustCreate(t, release)
	b.owner = ownerRef("helm.toolkit.fluxcd.io/v2", "HelmRelease", b.name, release.GetUID())
	s.waitUntilCached(t, b)
	objects.Must(t, recreateRelease(t, release))
	for _, q := range []podKind{good, bad} {
		harness.Eventually(t, func() error {
			return checkResponse(reviewPod(t, s.URL, b.pod(q)), http.StatusConflict, "an owner reference leads to no such object")
		})
	}
}

// recreateRelease deletes a release and creates a new one with the same name.
func recreateRelease(t *testing.T, release *unstructured.Unstructured) error {
	t.Helper()
	if err := installed.Client.Delete(t.Context(), release); err != nil {
		return err
	}
	release.SetUID("")
	release.SetResourceVersion("")
	return installed.Client.Create(t.Context(), release, &client.CreateOptions{})
}
