package fault_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync"
	"testing"
	"time"

	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/platform"
)

// Two replicas under load, while classes, Tenants and releases change, one of them is killed every
// minute and the certificate is replaced thrice. `make soak` runs it; it prints what goes
// into docs/measurements.md.
func TestSoak(t *testing.T) {
	lasts, err := time.ParseDuration(os.Getenv("AFFINITYCLASS_SOAK"))
	if err != nil {
		t.Skip("AFFINITYCLASS_SOAK gives no duration: make soak runs it for 20 minutes")
	}
	stays, goes := first(), replica(t, "goes", platform.Options{})
	stays.survives(t)
	service.serve(goes.name, goes.URL)
	t.Cleanup(func() { service.withdraw(goes.name) })
	tenant, space := tenantOf(t, "soak", "dc1", "dc2"), "tenant-soak"
	var working sync.RWMutex
	l, straight := soaking(t, space, &working)
	var samples []sample
	var idle []float64 // goroutines, after each quarter
	began, killed, issued := time.Now(), 0, 0
	for n := 0; time.Since(began) < lasts; n++ {
		unrest(t, tenant, space, n)
		at := time.Since(began)
		now := stays.scrape(t)
		samples = append(samples, sample{at, now["go_gc_heap_live_bytes"] / (1 << 20), now["go_goroutines"]})
		if int(at/time.Minute) > killed {
			killed++
			cutUntil(t, connected(goes.name)) // or it would not be missed
			bounce(t, goes)
		}
		if issued < 3 && at > lasts/4*time.Duration(issued+1) {
			issued++
			idle = append(idle, atRest(t, stays, &working))
			do(t, func() error { return stays.Issue(time.Time{}) })
		}
		time.Sleep(200 * time.Millisecond)
	}
	idle = append(idle, atRest(t, stays, &working))
	l.stop()
	straight.stop()
	l.holds(t, uncalled) // by a replica that has just been killed
	straight.holds(t, silent)
	seconds := time.Since(began).Seconds()
	t.Logf("%s: %.0f creations a second and %.0f reviews beside them, %d kills, %d certificates",
		lasts, float64(l.total())/seconds, float64(straight.total())/seconds, killed, issued)
	flat(t, samples, idle)
}

// soaking has 200 Pods a second judged. An API server on two cores creates and deletes a third of
// them; reviews that are sent straight to the replicas stand in for what it does not get to.
func soaking(t *testing.T, space string, working *sync.RWMutex) (made, straight *load) {
	t.Helper()
	pace := rate.NewLimiter(200, 200)
	counted := func(each maker) maker {
		return paced(pace, func(ctx context.Context, q quality) (outcome, string) {
			working.RLock()
			defer working.RUnlock()
			return each(ctx, q)
		})
	}
	var makers, askers []maker
	for i := range 24 {
		a := app{namespace: space, name: fmt.Sprint("soak-", i), class: "dc1"}
		put(t, naming(a))
		a = a.under(t, a.name)
		makers, askers = append(makers, counted(passing(a))), append(askers, counted(asking(service.url, a)))
		a.class = "dc2" // inside the fence
		if got, said := create(t.Context(), a.pod(good), client.DryRunAll); got != refused(http.StatusForbidden) {
			t.Fatalf("its class does not hold a Pod: %s %s", got, said)
		}
	}
	made, straight = beginWith(t, usual, makers...), beginWith(t, usual, askers...)
	made.works(t)
	return made, straight
}

// naming is a release that names its class in its values: in a tenant's namespace the label is derived.
func naming(a app) client.Object {
	release := a.release()
	release.Object["spec"].(map[string]any)["values"] = map[string]any{"affinityClass": a.class}
	return release
}

// bounce kills a replica and starts it again.
func bounce(t *testing.T, s server) {
	t.Helper()
	do(t, func() error { return cp.Kill(s.name) })
	service.withdraw(s.name)
	do(t, func() error { return cp.Restart(t.Context(), s.name) })
	service.serve(s.name, s.URL)
}

// unrest changes a class that comes and goes, the default of the Tenant, and the class of a release that makes no Pods.
func unrest(t *testing.T, tenant client.Object, space string, n int) {
	t.Helper()
	restless := app{namespace: space, name: "restless", class: "dc1"}
	if n == 0 {
		put(t, naming(restless))
	}
	text := fmt.Sprintf(`{"spec":{"values":{"affinityClass":"dc%d"}}}`, 1+n%2)
	insist(t, func() error {
		return world.Client.Patch(t.Context(), restless.release(), client.RawPatch(types.MergePatchType, []byte(text)))
	})
	text = fmt.Sprintf(`{"spec":{"defaultAffinityClass":"dc%d"}}`, 1+n%2)
	insist(t, func() error {
		return world.Client.Patch(t.Context(), tenant, client.RawPatch(types.MergePatchType, []byte(text)))
	})
	brief := class(fmt.Sprint("brief-", n))
	put(t, brief)
	insist(t, func() error { return world.Client.Delete(t.Context(), brief) })
}

// insist does something once more where the answer says so (503), and tells of it.
func insist(t *testing.T, act func() error) {
	t.Helper()
	do(t, func() error {
		return retry.OnError(retry.DefaultBackoff, func(err error) bool {
			t.Log(err)
			return apierrors.IsServiceUnavailable(err)
		}, act)
	})
}

// passing creates Pods and binds them, so that each replica has them in its State, and deletes them again.
func passing(a app) maker {
	return func(ctx context.Context, q quality) (outcome, string) {
		pod := a.pod(q)
		got, said := create(ctx, pod)
		if got != admitted {
			return got, said
		}
		bound := world.Client.SubResource("binding").Create(ctx, pod, &corev1.Binding{Target: corev1.ObjectReference{Kind: "Node", Name: "soak"}})
		if err := errors.Join(client.IgnoreNotFound(bound), client.IgnoreNotFound(world.Client.Delete(ctx, pod))); err != nil && q == good {
			return failed, err.Error()
		}
		return got, said
	}
}
