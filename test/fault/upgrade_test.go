package fault_test

import (
	"errors"
	"fmt"
	"net/http"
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

// Two replicas are rolled to another version and back, as the chart's Deployment has it: one more,
// then one less. Meanwhile 50 Pods a second are created, and five are to be refused.
func TestAnUpgradeAndADowngradeFailNoPodAndLoseNothing(t *testing.T) {
	older, newer := versionOf(t, "AFFINITYCLASS_RELEASE_BEFORE"), versionOf(t, "AFFINITYCLASS_RELEASE")
	running, started := []server{first()}, 0
	roll := func(to *version, between func()) {
		for range 2 {
			started++
			next := to.run(t, fmt.Sprint("rolled-", started))
			service.serve(next.name, next.URL)
			if running = append(running, next); len(running) > 2 {
				between()
				retire(t, running[0])
				running = running[1:]
			}
			between()
		}
	}
	defer func() { // the tests that follow have the server of before
		newer.install(t, older)
		do(t, func() error { return cp.Restart(t.Context(), platform.Server) })
		service.withdraw(platform.Server)
		service.serve(platform.Server, world.URL)
		retire(t, slices.DeleteFunc(running, func(s server) bool { return s.name == platform.Server })...)
	}()
	older.install(t, newer)
	roll(older, func() {})

	known, kept := inPlace(t)
	before := meaning(t, kept)
	pace := rate.NewLimiter(55, 10)
	made, began := beginWith(t, usual, slices.Repeat([]maker{paced(pace, creating(known))}, 8)...), time.Now()
	for _, step := range [][2]*version{{older, newer}, {newer, older}} {
		step[1].install(t, step[0])
		roll(step[1], func() { made.more(t, 25, good, admitted) })
		if diff := cmp.Diff(before, meaning(t, kept)); diff != "" {
			t.Errorf("before (-) and after (+):\n%s", diff)
		}
	}
	made.stop()
	t.Logf("%.0f Pods created a second", float64(made.of(good, admitted))/time.Since(began).Seconds())
	made.holds(t)
	made.happened(t, bad, refused(http.StatusForbidden))
	made.counted(t, known)
}

func retire(t *testing.T, replicas ...server) {
	t.Helper()
	for _, s := range replicas {
		service.withdraw(s.name)
		do(t, func() error { return cp.Terminate(s.name) })
	}
}

// inPlace is an application of a tenant, and an object of each kind that decides about it.
func inPlace(t *testing.T) (app, []client.Object) {
	t.Helper()
	tenant := tenantOf(t, "upgraded", "dc1")
	exemption := &v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: "upgraded"}, Spec: v1alpha1.AffinityExemptionSpec{
		Usernames: []string{"system:serviceaccount:platform:importer"}, Namespaces: []string{"tenant-upgraded"}, Reason: "imports disks"}}
	put(t, exemption)
	known := newApp(t, "tenant-upgraded", "known")
	return known, []client.Object{class("dc1"), tenant, exemption, known.release()}
}

// meaning is what is stored of objects, without what is observed of them.
func meaning(t *testing.T, objects []client.Object) (all []any) {
	t.Helper()
	for _, object := range objects {
		stored := &unstructured.Unstructured{}
		do(t, func() error {
			kind, err := world.Client.GroupVersionKindFor(object)
			stored.SetGroupVersionKind(kind)
			return errors.Join(err, world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), stored))
		})
		all = append(all, stored.GetUID(), stored.GetGeneration(), stored.GetLabels(), stored.GetAnnotations(), stored.Object["spec"])
	}
	return all
}
