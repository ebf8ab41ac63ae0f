package fault_test

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// A restore undoes changes without a watch event. The running server must drop the policy and the
// owners that it has cached since the backup.
func TestEtcd_RestoredFromBackup(t *testing.T) {
	mainServer().requireNoRestart(t)
	proxy := newAPIProxy(t)
	s := startReplica(t, "restored", proxy.options(t))
	s.requireNoRestart(t)
	restricted := createNamespace(t, "restored", map[string]string{enforce: "deny", policy.InjectLabel: "true"})
	allowOnly(t, restricted, "dc1")
	a := createApp(t, createTwoClassNamespace(t, "restored-owners"), "known")
	backup := t.TempDir()
	objects.Must(t, cp.BackUpEtcd(backup))

	advanceRevision(t, restricted, draws.Size(500, 4000))
	allowOnly(t, restricted, "dc2")
	waitForInjectedZone(t, restricted, "dc2")
	s.waitUntilZoneDenied(t, restricted, "dc1")
	// An owner that has a controller is not read again while it is cached.
	child, controller := a.replicaSet("after-the-backup"), a.owner
	controller.Controller = new(true)
	child.OwnerReferences = []metav1.OwnerReference{controller}
	mustCreate(t, child)
	a.owner = replicaSetRef(child)
	s.waitUntilCached(t, a)

	// This replica reconnects only when the API server is ready, as it would behind a load balancer. An API
	// server that is starting may reject a watch, and the list that follows would hide the fault.
	var requests gate
	requests.shut()
	defer requests.open()
	proxy.intercept(func(http.ResponseWriter, *http.Request) bool {
		requests.wait()
		return false
	})
	objects.Must(t, cp.RestoreEtcd(t.Context(), backup))
	requests.open()
	restored := time.Now()
	s.waitUntilZoneDenied(t, restricted, "dc2")
	waitForInjectedZone(t, restricted, "dc1")
	t.Logf("both replicas applied the restored policy %.1f s after the control plane was ready", time.Since(restored).Seconds())
	harness.Eventually(t, func() error {
		return checkResponse(reviewPod(t, s.URL, a.pod(good)), http.StatusConflict, "an owner reference leads to no such object")
	})

	// The new watches report changes whose resourceVersions the old ones had passed.
	allowOnly(t, restricted, "dc2")
	s.waitUntilZoneDenied(t, restricted, "dc1")
	mainServer().waitUntilCached(t, createApp(t, a.namespace, "after-the-restore"))
}

// waitUntilZoneDenied waits until the replica denies a Pod that selects the zone. It admits the Pod for
// as long as its cached policy allows that.
func (s server) waitUntilZoneDenied(t *testing.T, namespace, in string) {
	t.Helper()
	pod := newPod(namespace, "forbidden-")
	pod.Spec = podSpec(in)
	harness.Eventually(t, func() error { return checkResponse(reviewPod(t, s.URL, pod), http.StatusForbidden, in) })
}

// allowOnly makes a class the default of a namespace, and the only one that it allows.
func allowOnly(t *testing.T, name, class string) {
	t.Helper()
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q,%q:%[2]q}}}`, policy.AllowedClassesAnnotation, class, policy.DefaultClassAnnotation)
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	objects.Must(t, installed.Client.Patch(t.Context(), namespace, client.RawPatch(types.MergePatchType, patch)))
}

// advanceRevision writes to etcd count times.
func advanceRevision(t *testing.T, namespace string, count int) {
	t.Helper()
	counter := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "counter"}}
	mustCreate(t, counter)
	for i := range count {
		counter.Data = map[string]string{"count": strconv.Itoa(i)}
		objects.Must(t, installed.Client.Update(t.Context(), counter))
	}
}

// waitForInjectedZone waits until a Pod without constraints is admitted with a selector for the zone.
func waitForInjectedZone(t *testing.T, namespace, want string) {
	t.Helper()
	harness.Eventually(t, func() error {
		pod := newPod(namespace, "plain-")
		if err := installed.Client.Create(t.Context(), pod, client.DryRunAll); err != nil {
			return err
		}
		if got := pod.Spec.NodeSelector[zone]; got != want {
			return fmt.Errorf("a Pod was admitted with zone %q, want %q", got, want)
		}
		return nil
	})
}
