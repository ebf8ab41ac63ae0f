package fence_test

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/harness/draws"
)

// stepsPerProgram is the length of a random program.
const stepsPerProgram = 20

// programCount returns the number of programs to run, from -programs or the test size.
func programCount() int { return cmp.Or(*programsFlag, draws.Size(40, 20_000)) }

var programsFlag = flag.Int("programs", 0, "how many random programs are run, for a long run in parts")

// podMonitor sees every version of every Pod. For each namespace it records the first Pod that could
// run outside the fence, even if that Pod is deleted immediately.
type podMonitor struct {
	mu       sync.Mutex
	escaped  map[string]string // by namespace
	seen     int               // number of ungated Pod versions in all namespaces
	watchErr error             // set if the watch may have missed a Pod
}

func (g *podMonitor) observe(pod *corev1.Pod) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(pod.Spec.SchedulingGates) > 0 {
		return // a gated Pod cannot be scheduled
	}
	g.seen++
	for _, node := range outsideNodes() {
		if canRunOn(pod, node) && g.escaped[pod.Namespace] == "" {
			g.escaped[pod.Namespace] = fmt.Sprintf("%s could run on %s", pod.Name, node.Name)
		}
	}
}

func (g *podMonitor) escapedPod(namespace string) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.escaped[namespace]
}

// watchPods feeds all Pods to a podMonitor until the test ends. The API server closes each watch
// within an hour, so the watch resumes from its last resource version.
func watchPods(t *testing.T) *podMonitor {
	t.Helper()
	config, err := cp.RESTConfig()
	must(t, err)
	admin, err := client.NewWithWatch(config, client.Options{Scheme: scheme.Scheme})
	must(t, err)
	var now corev1.PodList
	must(t, admin.List(t.Context(), &now))
	events, err := watchtools.NewRetryWatcherWithContext(t.Context(), now.ResourceVersion, &cache.ListWatch{
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			return admin.Watch(ctx, &corev1.PodList{}, &client.ListOptions{Raw: &options})
		}})
	must(t, err)
	g := &podMonitor{escaped: map[string]string{}}
	go func() {
		for event := range events.ResultChan() {
			if pod, ok := event.Object.(*corev1.Pod); ok && event.Type != watch.Deleted {
				g.observe(pod)
			}
			if event.Type == watch.Error {
				g.fail(apierrors.FromObject(event.Object))
			}
		}
		if t.Context().Err() == nil {
			g.fail(errors.New("the watch ended"))
		}
	}()
	return g
}

func (g *podMonitor) fail(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.watchErr = errors.Join(g.watchErr, err)
}

// expectComplete fails the test if the monitor may have missed a Pod.
func (g *podMonitor) expectComplete(t *testing.T) {
	t.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.watchErr != nil {
		t.Errorf("not all Pods were seen: %v", g.watchErr)
	}
}

// Programs run in several tenants concurrently. One tenant has no fence, and a program must get a
// Pod outside there. Otherwise the programs would be too weak to prove anything.
func TestFence_HoldsAgainstRandomPrograms(t *testing.T) {
	const tenants = 8
	first, monitor := draws.Seed(t), watchPods(t)
	var wait sync.WaitGroup
	var mu sync.Mutex
	answers := map[metav1.StatusReason]int{}
	for i := range tenants {
		name, allowed := fmt.Sprintf("random%d", i), []string{"dc1", "dc2"}
		if i == tenants-1 {
			name, allowed = "randomfree", nil
		}
		a := newTenant(t, name, allowed)
		exempt := a.as("system:serviceaccount:platform:importer").user
		wait.Go(func() {
			for n := i; n < programCount() && !t.Failed(); n += tenants {
				p := &program{env: a, exempt: exempt, rng: rand.New(rand.NewPCG(first+uint64(n), 0)), uids: map[string]string{}, sent: map[string]bool{}, results: map[metav1.StatusReason]int{}}
				p.run(stepsPerProgram)
				mu.Lock()
				for reason, count := range p.results {
					answers[reason] += count
				}
				mu.Unlock()
				if err := errors.Join(p.restoreErr, p.cleanUp()); err != nil {
					t.Error(err)
				}
				if found := monitor.escapedPod(a.namespace); found != "" && allowed != nil {
					t.Errorf("program %d got a Pod outside: %s; AFFINITYCLASS_TEST_SEED=%d runs it first:\n%s", n, found, first+uint64(n), strings.Join(p.history, "\n"))
				}
			}
			if err := a.checkUsable(); err != nil {
				t.Errorf("the user of %s can no longer create Pods, so its last programs tested nothing: %v", name, err)
			}
		})
	}
	wait.Wait()
	monitor.expectComplete(t)
	t.Logf("%d programs of %d steps, results %v; %d ungated Pod versions", programCount(), stepsPerProgram, answers, monitor.seen)
	if monitor.escapedPod("tenant-randomfree") == "" && !t.Failed() {
		t.Error("no program got a Pod outside in the tenant without a fence")
	}
}
