package fault_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/time/rate"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/platform"
)

// sample is what the replica that stays takes at a moment.
type sample struct {
	at         time.Duration
	heap       float64 // MiB that the last collection left
	goroutines float64
}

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
	tenant, space, pace := tenantOf(t, "soak", "dc1", "dc2"), "tenant-soak", rate.NewLimiter(200, 200)
	var makers []maker
	for i := range 24 {
		makers = append(makers, paced(pace, passing(newApp(t, space, fmt.Sprint("soak-", i)))))
	}
	l, samples := beginWith(t, usual, makers...), []sample{}
	l.works(t)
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
			do(t, func() error { return stays.Issue(time.Time{}) })
		}
		time.Sleep(200 * time.Millisecond)
	}
	l.stop()
	l.holds(t, uncalled) // by a replica that has just been killed
	t.Logf("%s: %.0f creations a second, %d kills, %d certificates", lasts, float64(l.total())/time.Since(began).Seconds(), killed, issued)
	flat(t, samples)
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
		put(t, restless.release())
	}
	text := fmt.Sprintf(`{"metadata":{"labels":{%q:"dc%d"}}}`, policy.ClassLabel, 1+n%2)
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

// passing creates Pods on a node, so that each replica has them in its State, and deletes them again.
func passing(a app) maker {
	return func(ctx context.Context, q quality) (outcome, string) {
		pod := a.pod(q)
		pod.Spec.NodeName = "soak"
		got, said := create(ctx, pod)
		if got != admitted {
			return got, said
		}
		if err := client.IgnoreNotFound(world.Client.Delete(ctx, pod)); err != nil && q == good {
			return failed, err.Error()
		}
		return got, said
	}
}

// flat wants neither memory nor goroutines to grow: by the least of each minute, since
// reviews come and go, and after the first quarter, in which caches fill.
func flat(t *testing.T, samples []sample) {
	t.Helper()
	last := samples[len(samples)-1].at
	var minutes []sample
	for _, s := range samples {
		if s.at < last/4 {
			continue
		}
		minute := int((s.at - last/4) / time.Minute)
		if minute >= len(minutes) {
			minutes = append(minutes, s)
			continue
		}
		minutes[minute].heap = min(minutes[minute].heap, s.heap)
		minutes[minute].goroutines = min(minutes[minute].goroutines, s.goroutines)
	}
	heap := slope(minutes, func(s sample) float64 { return s.heap })
	goroutines := slope(minutes, func(s sample) float64 { return s.goroutines })
	t.Logf("the least of each minute: %.1f to %.1f MiB, %.2f MiB an hour; %.0f goroutines, %.1f an hour", minutes[0].heap, minutes[len(minutes)-1].heap, heap, minutes[0].goroutines, goroutines)
	t.Logf("minute by minute: %.3v", minutes)
	if minutes[0].heap == 0 {
		t.Error("the replica does not tell of its memory")
	}
	const enough = 10 // minutes for a slope to mean something
	if len(minutes) >= enough && (heap > 1 || goroutines > 10) {
		t.Errorf("it grows by %.2f MiB and %.1f goroutines an hour", heap, goroutines)
	}
}

// slope is the median of the slopes between all pairs (Theil and Sen), an hour.
func slope(samples []sample, of func(sample) float64) float64 {
	if len(samples) < 2 {
		return 0
	}
	var slopes []float64
	for i, a := range samples {
		for _, b := range samples[i+1:] {
			slopes = append(slopes, (of(b)-of(a))/(b.at-a.at).Hours())
		}
	}
	slices.Sort(slopes)
	return slopes[len(slopes)/2]
}
