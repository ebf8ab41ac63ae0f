package fault_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/time/rate"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/platform"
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
// submitted per second. No good Pod may fail, and no stored object may change.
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
	defer func() { // Restore the main server for later tests.
		newer.install(t, older)
		must(t, func() error { return cp.Restart(t.Context(), platform.Server) })
		service.remove(platform.Server)
		service.add(platform.Server, installed.URL)
		stopReplicas(t, slices.DeleteFunc(running, func(s server) bool { return s.name == platform.Server })...)
	}()
	older.install(t, newer)
	roll(older, func() {})

	known, kept := createTenantApp(t)
	before := readStoredState(t, kept)
	pace := rate.NewLimiter(55, 10)
	made, began := startLoadWithMix(t, typicalMix, slices.Repeat([]podSender{rateLimited(pace, createSender(known))}, 8)...), time.Now()
	for _, step := range [][2]*version{{older, newer}, {newer, older}} {
		step[1].install(t, step[0])
		roll(step[1], func() { made.waitForMore(t, 25, good, admitted) })
		if diff := cmp.Diff(before, readStoredState(t, kept)); diff != "" {
			t.Errorf("before (-) and after (+):\n%s", diff)
		}
	}
	made.stop()
	t.Logf("%.0f Pods created a second", float64(made.count(good, admitted))/time.Since(began).Seconds())
	made.checkInvariants(t)
	made.checkOccurred(t, bad, denied(http.StatusForbidden))
	made.checkStoredPods(t, known)
}

func stopReplicas(t *testing.T, replicas ...server) {
	t.Helper()
	for _, s := range replicas {
		service.remove(s.name)
		must(t, func() error { return cp.Terminate(s.name) })
	}
}

// createTenantApp creates a tenant's app and returns it with one object of each policy kind.
func createTenantApp(t *testing.T) (app, []client.Object) {
	t.Helper()
	tenant := createTenant(t, "upgraded", "dc1")
	exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "upgraded"}, Spec: v1alpha1.AffinityExemptionSpec{
		Usernames: []string{"system:serviceaccount:platform:importer"}, Namespaces: []string{"tenant-upgraded"}, Reason: "imports disks"}}
	mustCreate(t, exemption)
	known := createApp(t, "tenant-upgraded", "known")
	return known, []client.Object{newClass("dc1"), tenant, exemption, known.release()}
}

// readStoredState returns the identity, metadata and spec of each object, but not its status.
func readStoredState(t *testing.T, objects []client.Object) (all []any) {
	t.Helper()
	for _, object := range objects {
		stored := &unstructured.Unstructured{}
		must(t, func() error {
			kind, err := installed.Client.GroupVersionKindFor(object)
			stored.SetGroupVersionKind(kind)
			return errors.Join(err, installed.Client.Get(t.Context(), client.ObjectKeyFromObject(object), stored))
		})
		all = append(all, stored.GetUID(), stored.GetGeneration(), stored.GetLabels(), stored.GetAnnotations(), stored.Object["spec"])
	}
	return all
}
