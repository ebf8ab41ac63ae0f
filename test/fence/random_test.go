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

// stepsEach is how long a program is.
const stepsEach = 20

// programs is how many are run: a few, or what the recorded run has.
func programs() int { return cmp.Or(*many, draws.Size(40, 20_000)) }

var many = flag.Int("programs", 0, "how many random programs are run, for a long run in parts")

// guard is told of every form that a Pod takes, and remembers the first in each namespace
// that could run outside, however soon it went.
type guard struct {
	mu      sync.Mutex
	escaped map[string]string // by namespace
	seen    int               // Pods that may run, of all namespaces
	blind   error             // why it was not told of all
}

func (g *guard) see(pod *corev1.Pod) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(pod.Spec.SchedulingGates) > 0 {
		return // it does not run as long as it has them
	}
	g.seen++
	for _, node := range outside() {
		if couldTake(pod, node) && g.escaped[pod.Namespace] == "" {
			g.escaped[pod.Namespace] = fmt.Sprintf("%s could run on %s", pod.Name, node.Name)
		}
	}
}

func (g *guard) of(namespace string) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.escaped[namespace]
}

// watchPods has the guard see all Pods until the test ends. The API server ends each watch
// within the hour; another goes on where it was.
func watchPods(t *testing.T) *guard {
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
	g := &guard{escaped: map[string]string{}}
	go func() {
		for event := range events.ResultChan() {
			if pod, ok := event.Object.(*corev1.Pod); ok && event.Type != watch.Deleted {
				g.see(pod)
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

func (g *guard) fail(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.blind = errors.Join(g.blind, err)
}

// told fails the test if the guard was not told of all Pods: it could have missed one.
func (g *guard) told(t *testing.T) {
	t.Helper()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.blind != nil {
		t.Errorf("not all Pods were seen: %v", g.blind)
	}
}

// Programs are run in several tenants at once; one of these has no list, and programs
// that never get a Pod outside there would show nothing of the others.
func TestNoProgramGetsAPodOutOfTheFence(t *testing.T) {
	const tenants = 8
	first, eyes := draws.Seed(t), watchPods(t)
	var wait sync.WaitGroup
	var mu sync.Mutex
	answers := map[metav1.StatusReason]int{}
	for i := range tenants {
		name, allowed := fmt.Sprintf("random%d", i), []string{"dc1", "dc2"}
		if i == tenants-1 {
			name, allowed = "randomfree", nil
		}
		a := enter(t, name, allowed)
		exempt := a.as("system:serviceaccount:platform:importer").user
		wait.Go(func() {
			for n := i; n < programs() && !t.Failed(); n += tenants {
				p := &program{arena: a, exempt: exempt, dice: rand.New(rand.NewPCG(first+uint64(n), 0)), uids: map[string]string{}, sent: map[string]bool{}, answers: map[metav1.StatusReason]int{}}
				p.run(stepsEach)
				mu.Lock()
				for reason, count := range p.answers {
					answers[reason] += count
				}
				mu.Unlock()
				if err := errors.Join(p.broken, p.clear()); err != nil {
					t.Error(err)
				}
				if found := eyes.of(a.namespace); found != "" && allowed != nil {
					t.Errorf("program %d got a Pod outside: %s; AFFINITYCLASS_TEST_SEED=%d begins with it:\n%s", n, found, first+uint64(n), strings.Join(p.told, "\n"))
				}
			}
			if err := a.usable(); err != nil {
				t.Errorf("the user of %s can make no Pod any more, so its last programs tried nothing: %v", name, err)
			}
		})
	}
	wait.Wait()
	eyes.told(t)
	t.Logf("%d programs of %d steps, answered %v; %d forms of Pods that may run", programs(), stepsEach, answers, eyes.seen)
	if eyes.of("tenant-randomfree") == "" && !t.Failed() {
		t.Error("where there is no fence no program got a Pod outside either")
	}
}
