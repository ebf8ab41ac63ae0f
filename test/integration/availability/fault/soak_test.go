package fault_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// TestSoak runs two replicas with the recommended values under load, while classes, Tenants and releases
// change. One replica is killed every minute, and the certificate is replaced three times. The other replica
// must not leak memory or goroutines. `make soak` runs it alone, because it changes the shared installation.
func TestSoak(t *testing.T) {
	duration, err := time.ParseDuration(os.Getenv("AFFINITYCLASS_SOAK"))
	if err != nil {
		t.Skip("AFFINITYCLASS_SOAK is not set to a duration; run make soak")
	}
	flags := switchToRecommended(t)
	stable, victim := mainServer(), startReplica(t, "goes", platform.Options{Flags: flags})
	stable.requireNoRestart(t)
	service.add(victim.name, victim.URL)
	t.Cleanup(func() { service.remove(victim.name) })
	tenant, namespace := createTenant(t, "soak", "dc1", "dc2"), "tenant-soak"
	var loadLock sync.RWMutex
	restricted, ordinary := startSoakLoad(t, namespace, &loadLock)
	var samples []sample
	var idle []float64 // idle goroutines after each quarter of the run
	began, killed, issued := time.Now(), 0, 0
	for n := 0; time.Since(began) < duration; n++ {
		changePolicies(t, tenant, namespace, n)
		at := time.Since(began)
		now := stable.scrape(t)
		samples = append(samples, sample{at, now["go_gc_heap_live_bytes"] / (1 << 20), now["go_goroutines"]})
		if int(at/time.Minute) > killed {
			killed++
			reconnectUntil(t, hasConnectionTo(victim.name)) // Make sure that the kill affects some clients.
			killAndRestart(t, victim)
		}
		if issued < 3 && at > duration/4*time.Duration(issued+1) {
			issued++
			idle = append(idle, countIdleGoroutines(t, stable, &loadLock))
			objects.Must(t, stable.Issue(time.Time{}))
		}
		time.Sleep(200 * time.Millisecond)
	}
	idle = append(idle, countIdleGoroutines(t, stable, &loadLock))
	restricted.stop()
	ordinary.stop()

	// Calls to a replica that was just killed fail.
	restricted.checkInvariants(t, webhookUnreachable)
	ordinary.checkInvariants(t, waitsForServer)
	t.Logf("%s: %.0f creations per second, %d kills, %d certificates",
		duration, float64(restricted.total()+ordinary.total())/time.Since(began).Seconds(), killed, issued)
	checkNoLeak(t, samples, idle)
}

// switchToRecommended gives the shared installation the recommended values, and returns the flags of a replica.
func switchToRecommended(t *testing.T) []string {
	t.Helper()
	options := platform.Recommended()
	objects.Must(t, installed.Upgrade(t.Context(), options))

	service.remove(platform.Server)
	service.add(platform.Server, installed.URL)
	webhooks, err := options.Render(t.Context(), "webhook/*")
	objects.Must(t, err)
	objects.Must(t, installed.Point(t.Context(), service.url, webhooks...))

	flags, err := installed.ChartFlags(t.Context(), options)
	objects.Must(t, err)
	return flags
}

// createWaitingNamespace creates a namespace without labels, and returns once its Pods would wait for the server.
func createWaitingNamespace(t *testing.T, name string) string {
	t.Helper()
	mustCreate(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{policy.DefaultClassAnnotation: "dc1"}}})
	podstream.WaitUntilPodsWouldWait(t, installed.Client, name)
	return name
}

// startSoakLoad creates, binds and deletes up to 50 Pods per second, which an API server on two
// cores can sustain. Half of them are in the restricted namespace, and half in one in warn mode.
// Locking loadLock pauses the load.
func startSoakLoad(t *testing.T, namespace string, loadLock *sync.RWMutex) (restricted, ordinary *load) {
	t.Helper()
	pace := rate.NewLimiter(50, 50)
	pausable := func(sender podSender) podSender {
		return rateLimited(pace, func(ctx context.Context, q podKind) (outcome, string) {
			loadLock.RLock()
			defer loadLock.RUnlock()
			return sender(ctx, q)
		})
	}

	unlabelled := createWaitingNamespace(t, "soak")
	var restrictedSenders, ordinarySenders []podSender
	for i := range 12 {
		a := app{namespace: namespace, name: fmt.Sprint("soak-", i), class: "dc1"}
		mustCreate(t, releaseWithClassValue(a))
		restrictedSenders = append(restrictedSenders, pausable(lifecycleSender(a.withNewReplicaSet(t, a.name))))

		a.namespace = unlabelled
		set := a.replicaSet(a.name)
		set.Labels = nil // it belongs to no release
		mustCreate(t, set)
		a.owner = replicaSetRef(set)
		ordinarySenders = append(ordinarySenders, pausable(lifecycleSender(a)))
	}

	restricted = startLoadWithMix(t, typicalMix, restrictedSenders...)
	ordinary = startLoadWithMix(t, []podKind{good}, ordinarySenders...)
	restricted.waitUntilHealthy(t)
	ordinary.waitForMore(t, 5, good, admitted)
	return restricted, ordinary
}

// releaseWithClassValue returns the app's release with the class in its values. In a tenant's
// namespace the webhook derives the class label from there.
func releaseWithClassValue(a app) client.Object {
	release := a.release()
	release.Object["spec"].(map[string]any)["values"] = map[string]any{"affinityClass": a.class}
	return release
}

// killAndRestart kills a replica and starts it again.
func killAndRestart(t *testing.T, s server) {
	t.Helper()
	objects.Must(t, cp.Kill(s.name))
	service.remove(s.name)
	objects.Must(t, cp.Restart(t.Context(), s.name))
	service.add(s.name, s.URL)
}

// changePolicies switches the class of an idle release and the Tenant's default class, and creates
// and deletes a class.
func changePolicies(t *testing.T, tenant client.Object, namespace string, n int) {
	t.Helper()
	restless := app{namespace: namespace, name: "restless", class: "dc1"}
	if n == 0 {
		mustCreate(t, releaseWithClassValue(restless))
	}
	text := fmt.Sprintf(`{"spec":{"values":{"affinityClass":"dc%d"}}}`, 1+n%2)
	retryUnavailable(t, func() error {
		return installed.Client.Patch(t.Context(), restless.release(), client.RawPatch(types.MergePatchType, []byte(text)))
	})
	text = fmt.Sprintf(`{"spec":{"defaultAffinityClass":"dc%d"}}`, 1+n%2)
	retryUnavailable(t, func() error {
		return installed.Client.Patch(t.Context(), tenant, client.RawPatch(types.MergePatchType, []byte(text)))
	})
	brief := newClass(fmt.Sprint("brief-", n))
	mustCreate(t, brief)
	retryUnavailable(t, func() error { return installed.Client.Delete(t.Context(), brief) })
}

// retryUnavailable retries act while it fails with 503, and logs each error.
func retryUnavailable(t *testing.T, act func() error) {
	t.Helper()
	isUnavailable := func(err error) bool {
		t.Log(err)
		return apierrors.IsServiceUnavailable(err)
	}
	objects.Must(t, retry.OnError(retry.DefaultBackoff, isUnavailable, act))
}

// lifecycleSender creates, binds and deletes Pods. Binding puts them into each replica's cache.
// A good Pod depends on injection.
func lifecycleSender(a app) podSender {
	return func(ctx context.Context, q podKind) (outcome, string) {
		pod := newPod(a.namespace, a.name+"-", a.owner)
		if q == bad {
			pod.Spec = podSpec("dc2") // allowed in the namespace, but outside the release's class
		}
		got, message := createPod(ctx, pod)
		if got != admitted {
			return got, message
		}
		if q == good && pod.Spec.NodeSelector[zone] != a.class {
			return admittedWithoutClass, pod.Name
		}

		bound := installed.Client.SubResource("binding").Create(ctx, pod, &corev1.Binding{Target: corev1.ObjectReference{Kind: "Node", Name: "soak"}})
		if err := errors.Join(client.IgnoreNotFound(bound), client.IgnoreNotFound(installed.Client.Delete(ctx, pod))); err != nil && q == good {
			return apiServerError, err.Error()
		}
		return got, message
	}
}

// sample is the resource usage of the long-running replica at one time.
type sample struct {
	at         time.Duration
	heap       float64 // live heap after the last garbage collection, in MiB
	goroutines float64
}

// countIdleGoroutines pauses the load, closes all connections and counts a replica's goroutines.
// Under load the count varies too much, because each connection has one or two.
func countIdleGoroutines(t *testing.T, s server, loadLock *sync.RWMutex) float64 {
	t.Helper()
	loadLock.Lock()
	defer loadLock.Unlock()
	least := math.Inf(1)
	for range 10 {
		service.closeConnections()
		time.Sleep(200 * time.Millisecond)
		least = min(least, s.scrape(t)["go_goroutines"])
	}
	t.Logf("%.0f goroutines when idle", least)
	return least
}

// checkNoLeak fails if memory or goroutines grow after the first quarter of the run, during which
// the caches fill. It uses each minute's smallest heap, to leave out the reviews in flight.
func checkNoLeak(t *testing.T, samples []sample, idle []float64) {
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
	t.Logf("smallest heap per minute: %.1f to %.1f MiB, %.2f MiB per hour; idle goroutines: %v", minutes[0].heap, minutes[len(minutes)-1].heap, heap, idle)
	t.Logf("samples per minute: %.3v", minutes)
	if minutes[0].heap == 0 {
		t.Error("the replica reports no heap metric")
	}
	const minSamples = 10 // A slope over fewer minutes is noise.
	if len(minutes) >= minSamples && heap > 1 {
		t.Errorf("the heap grows by %.2f MiB per hour", heap)
	}
	const transient = 2 // for example, during a lease renewal
	if idle[len(idle)-1] > idle[0]+transient {
		t.Errorf("goroutines leak: %v", idle)
	}
}

// slope returns the growth per hour as the median slope of all pairs (the Theil-Sen estimator).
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
