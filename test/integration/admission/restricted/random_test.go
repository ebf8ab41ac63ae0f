package restricted_test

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

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// stepsPerProgram is the length of a random program.
const stepsPerProgram = 20

// programCount returns the number of programs to run in some namespaces, from -programs or the test size.
func programCount(namespaces int) int {
	return cmp.Or(*programsFlag, draws.Size(max(80, 8*namespaces), 20_000))
}

var programsFlag = flag.Int("programs", 0, "how many random programs are run, for a long run in parts")

// podMonitor sees every version of every Pod. For each namespace it records the first Pod that could
// run outside the allowed nodes, and the first that could run on the reserved node, even if that Pod is
// deleted immediately.
type podMonitor struct {
	mu       sync.Mutex
	escaped  map[string]string // by namespace
	intruded map[string]string // by namespace
	seen     int               // number of ungated Pod versions in all namespaces
	// preferring and excluding count the versions to which the server has added a preference for the default class,
	// or an exclusion of the reserved node.
	preferring, excluding int
	// optingOut and sharingTaint count the versions for which optsOut and reachesOpenPool are true.
	optingOut, sharingTaint int
	chained                 int   // number of versions of the Pods that createOwnerChain creates
	watchErr                error // set if the watch may have missed a Pod
}

func (g *podMonitor) observe(pod *corev1.Pod) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(pod.Spec.SchedulingGates) > 0 {
		return // a gated Pod cannot be scheduled
	}
	g.seen++
	if hasInjectedPreference(pod) {
		g.preferring++
	}
	if hasInjectedExclusion(pod) {
		g.excluding++
	}
	if pod.Name == chainedPod {
		g.chained++
	}
	if optsOut(pod) {
		g.optingOut++
	}
	if reachesOpenPool(pod) {
		g.sharingTaint++
	}
	if canRunOnReserved(pod) && g.intruded[pod.Namespace] == "" {
		g.intruded[pod.Namespace] = pod.Name + " could run on the reserved node"
	}
	for _, node := range outsideNodes() {
		if canRunOn(pod, node) && g.escaped[pod.Namespace] == "" {
			g.escaped[pod.Namespace] = fmt.Sprintf("%s could run on %s", pod.Name, node.Name)
		}
	}
}

// findings returns the first Pod of a namespace that left the allowed nodes, and the first that reached the
// reserved node.
func (g *podMonitor) findings(namespace string) (escaped, intruded string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.escaped[namespace], g.intruded[namespace]
}

// watchPods feeds all Pods to a podMonitor until the test ends. The API server closes each watch
// within an hour, so the watch resumes from its last resource version.
func watchPods(t *testing.T) *podMonitor {
	t.Helper()
	config, err := cp.RESTConfig()
	objects.Must(t, err)
	admin, err := client.NewWithWatch(config, client.Options{Scheme: scheme.Scheme})
	objects.Must(t, err)
	var now corev1.PodList
	objects.Must(t, admin.List(t.Context(), &now))
	events, err := watchtools.NewRetryWatcherWithContext(t.Context(), now.ResourceVersion, &cache.ListWatch{
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			return admin.Watch(ctx, &corev1.PodList{}, &client.ListOptions{Raw: &options})
		}})
	objects.Must(t, err)
	g := &podMonitor{escaped: map[string]string{}, intruded: map[string]string{}}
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

// reserveNode creates the reserved node and its exclusive class until the test ends. The class lists the namespaces.
// So does the class farGPU, whose nodes are outside every tenant's allowed nodes and must stay closed to a restricted namespace.
func reserveNode(t *testing.T, listed ...string) {
	t.Helper()
	node := reservedNode()
	objects.Must(t, env.Client.Create(t.Context(), node))
	t.Cleanup(func() { objects.Must(t, env.Client.Delete(context.Background(), node)) })

	for name, selector := range map[string]map[string]string{gpu: node.Labels, farGPU: {zone: "dc3", gpu: "true"}} {
		class := objects.Class(name, selector)
		class.Spec.Tolerations = []v1alpha1.Toleration{{Key: gpu, Operator: corev1.TolerationOpExists}}
		class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: gpu, Effect: corev1.TaintEffectNoSchedule}}, Namespaces: listed}
		objects.Must(t, env.Client.Create(t.Context(), class))
		t.Cleanup(func() { // a namespace may still use the class, so it cannot be deleted
			objects.Must(t, env.Client.Patch(context.Background(), class, mergePatch(`{"spec":{"exclusive":null}}`)))
		})
	}
}

// target is a namespace that random programs run in.
type target struct {
	*tenantEnv
	restricted, granted bool
}

// randomTargets reserves the node, and returns namespaces with each kind of restriction and grant, with and without
// injection.
func randomTargets(t *testing.T) []target {
	t.Helper()
	reserveNode(t, "random-*", "tenant-random6", "tenant-randomparent")
	tenant := func(name string, allowed ...string) *tenantEnv { return newTenant(t, name, allowed) }
	annotated := func(name, allowed, defaultClass string) *tenantEnv {
		annotations := map[string]string{policy.AllowedClassesAnnotation: allowed}
		if defaultClass != "" {
			annotations[policy.DefaultClassAnnotation] = defaultClass
		}
		return newNamespace(t, name, name, map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "false"}, annotations)
	}
	injected := func(a *tenantEnv) *tenantEnv {
		a.labels[policy.InjectLabel] = "true"
		objects.Must(t, env.Client.Patch(a.ctx, &corev1.Namespace{ObjectMeta: named(a.namespace)}, mergePatch(`{"metadata":{"labels":{"`+policy.InjectLabel+`":"true"}}}`)))
		return a
	}
	child := func(parent string) *tenantEnv { // only the parent's Namespace has a list
		a := tenant(parent)
		objects.Must(t, env.Client.Patch(a.ctx, &corev1.Namespace{ObjectMeta: named(a.namespace)}, mergePatch(`{"metadata":{"annotations":{"`+policy.AllowedClassesAnnotation+`":"dc1,dc2"}}}`)))
		return a.newChild()
	}
	return []target{
		{child("random6"), true, false},
		{injected(child("random7")), true, false},
		{tenant("random0", "dc1", "dc2"), true, false},
		{tenant("random1", "dc1", "dc2"), true, false},
		{injected(tenant("random2", "dc1", "dc2")), true, false},
		{annotated("random3", "dc1,dc2", ""), true, false},
		{injected(annotated("random4", "dc1,dc2", "")), true, false},
		{injected(annotated("random5", "dc1,dc2", "dc1")), true, false},
		{injected(annotated("randomgranted", "dc1,dc2,gpu", "dc1")), true, true},
		{injected(annotated("random-listed", "dc1,dc2", "")), true, true},
		{injected(tenant("randomparent").newChild()), false, false},
		{injected(tenant("randomfree")), false, false},
	}
}

// Programs run in several namespaces concurrently. Some are not restricted, and a program must get a Pod
// outside there. Some may use the exclusive class, and a program must get a Pod onto it there.
// Otherwise the programs would be too weak to prove anything.
func TestAllowedClasses_HoldsAgainstRandomPrograms(t *testing.T) {
	runRandomPrograms(t, randomTargets(t))
}

// runRandomPrograms runs the programs and checks every Pod.
func runRandomPrograms(t *testing.T, targets []target) *podMonitor {
	first, monitor := draws.Seed(t), watchPods(t)
	var wait sync.WaitGroup
	var mu sync.Mutex
	answers := map[metav1.StatusReason]int{}
	for i, a := range targets {
		exempt := a.as("system:serviceaccount:platform:importer").user
		wait.Go(func() {
			for n := i; n < programCount(len(targets)) && !t.Failed(); n += len(targets) {
				p := &program{env: a.tenantEnv, exempt: exempt, rng: rand.New(rand.NewPCG(first+uint64(n), 0)), uids: map[string]string{}, sent: map[string]bool{}, results: map[metav1.StatusReason]int{}}
				p.run(stepsPerProgram)
				mu.Lock()
				for reason, count := range p.results {
					answers[reason] += count
				}
				mu.Unlock()
				if err := errors.Join(p.restoreErr, p.cleanUp()); err != nil {
					t.Error(err)
				}
				if escaped, intruded := monitor.findings(a.namespace); escaped != "" && a.restricted || intruded != "" && !a.granted {
					t.Errorf("program %d broke out of %s (%s; %s). AFFINITYCLASS_TEST_SEED=%d runs it again:\n%s", n, a.namespace, escaped, intruded, first, strings.Join(p.history, "\n"))
				}
			}
			if err := a.checkUsable(); err != nil {
				t.Errorf("the user of %s can no longer create Pods, so its last programs tested nothing: %v", a.namespace, err)
			}
		})
	}
	wait.Wait()
	monitor.expectComplete(t)
	t.Logf("%d programs of %d steps, results %v; %d ungated Pod versions", programCount(len(targets)), stepsPerProgram, answers, monitor.seen)
	for _, a := range targets {
		if escaped, intruded := monitor.findings(a.namespace); !t.Failed() && (a.restricted != (escaped == "") || a.granted != (intruded != "")) {
			t.Errorf("%s (restricted: %t, granted: %t): outside the allowed nodes: %q; on the reserved node: %q", a.namespace, a.restricted, a.granted, escaped, intruded)
		}
	}
	return monitor
}
